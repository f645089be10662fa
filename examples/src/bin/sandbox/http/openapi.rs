//! The OpenAPI document, made from the same routes that answer, and Swagger UI.

use axum::Router;
use serde_json::{Map, Value};
use utoipa::OpenApi as _;
use utoipa::openapi::path::{Operation, OperationBuilder, ParameterBuilder, ParameterIn};
use utoipa::openapi::request_body::RequestBodyBuilder;
use utoipa::openapi::schema::SchemaType;
use utoipa::openapi::security::{Http, HttpAuthScheme, SecurityScheme};
use utoipa::openapi::{AllOfBuilder, Content, ContentBuilder, HttpMethod, ObjectBuilder, OpenApi};
use utoipa::openapi::{Ref, Required, ResponseBuilder, Type};
use utoipa_swagger_ui::{Config, SwaggerUi};

use super::route::Route;
use super::views::View;
use crate::document::Scenario;
use crate::run::Report;

const JSON: &str = "application/json";

#[derive(utoipa::OpenApi)]
#[openapi(
    info(title = "HydraCache lab", description = "See a cache behave. The page is at [/demo/ui](/demo/ui)."),
    tags((name = "Cache"), (name = "Experiments"), (name = "Cluster")),
    components(schemas(Scenario, Report)),
    security((), ("token" = []))
)]
struct Base;

pub(super) fn routes(routes: &[Route]) -> Router {
    // The default validator is a service on another host.
    let config = Config::default().validator_url("none").try_it_out_enabled(true);
    SwaggerUi::new("/swagger-ui").url("/openapi.json", document(routes)).config(config).into()
}

pub(super) fn document(routes: &[Route]) -> OpenApi {
    let mut document = Base::openapi();
    let token = SecurityScheme::Http(Http::new(HttpAuthScheme::Bearer));
    document.components.get_or_insert_default().add_security_scheme("token", token);
    for route in routes {
        let method = if route.is_post() { HttpMethod::Post } else { HttpMethod::Get };
        document.paths.add_path_operation(route.path(), vec![method], operation(route));
    }
    document
}

fn operation(route: &Route) -> Operation {
    let mut operation = OperationBuilder::new()
        .tag(route.group)
        .summary(Some(&route.summary))
        .response("200", response(route))
        .response("400", ResponseBuilder::new().description("`error` says what is wrong"));
    let mut in_body = Map::new();
    for (name, usual) in &route.parameters {
        let parameter = ParameterBuilder::new().name(name).schema(Some(schema(usual)));
        if route.path().contains(&format!("{{{name}}}")) {
            operation =
                operation.parameter(parameter.parameter_in(ParameterIn::Path).required(Required::True));
        } else if route.is_post() {
            in_body.insert(name.clone(), usual.clone());
        } else {
            operation = operation.parameter(parameter.parameter_in(ParameterIn::Query));
        }
    }
    let body = RequestBodyBuilder::new().content(JSON, body(route, in_body)).build();
    operation.request_body(route.is_post().then_some(body)).build()
}

fn body(route: &Route, parameters: Map<String, Value>) -> Content {
    if route.view.is_some_and(View::takes_document) {
        let example = include_str!("../scenarios/golden-path.json").parse().ok();
        return ContentBuilder::new()
            .schema(Some(Ref::from_schema_name("Scenario")))
            .example(example)
            .build();
    }
    let object =
        parameters.iter().fold(ObjectBuilder::new(), |all, (name, usual)| all.property(name, schema(usual)));
    ContentBuilder::new().schema(Some(object)).example(Some(parameters.into())).build()
}

fn response(route: &Route) -> ResponseBuilder {
    let response = ResponseBuilder::new().description(&route.summary);
    if route.view.is_some() {
        return response;
    }
    let added = route.answer.iter().fold(ObjectBuilder::new(), |all, (name, pointer)| {
        let field = ObjectBuilder::new().schema_type(SchemaType::AnyValue);
        all.property(name, field.description(Some(format!("The same as `{pointer}`."))))
    });
    response.content(
        JSON,
        Content::new(Some(AllOfBuilder::new().item(Ref::from_schema_name("Report")).item(added))),
    )
}

fn schema(usual: &Value) -> ObjectBuilder {
    let kind = match usual {
        Value::Null | Value::String(_) => Type::String,
        Value::Bool(_) => Type::Boolean,
        Value::Number(_) => Type::Integer,
        Value::Array(_) => Type::Array,
        Value::Object(_) => Type::Object,
    };
    ObjectBuilder::new().schema_type(kind).default(Some(usual.clone()).filter(|usual| !usual.is_null()))
}
