//! The tables, in the format of `diesel print-schema`.

diesel::table! {
    authors (id) {
        id -> Integer,
        name -> Text,
        visits -> Integer,
    }
}

diesel::table! {
    books (id) {
        id -> Integer,
        author_id -> Integer,
        title -> Text,
        #[sql_name = "type"]
        kind -> Text,
    }
}

diesel::table! {
    members (id) {
        id -> Integer,
        name -> Text,
        email -> Nullable<Text>,
    }
}

diesel::table! {
    #[sql_name = "book_loans"]
    loans (id) {
        id -> Integer,
        book_id -> Integer,
        member_id -> Nullable<Integer>,
    }
}

diesel::joinable!(books -> authors (author_id));
diesel::joinable!(loans -> books (book_id));
diesel::joinable!(loans -> members (member_id));
diesel::allow_tables_to_appear_in_same_query!(authors, books, loans, members);
