//! The ORMs' words in a program without an ORM. Nothing compiles this file.

prettytable::table!(["name", "size"]);

#[derive(Serialize)]
struct Model { table_name: String }

// =>
async fn lookalikes<E: Store>(db: &Db, job: impl Job, row: Model) {
    E::delete_many().exec(db).await?;
    job.execute(db).await?;
    job.load(db).await?;
    row.save(db).await?;
}

// => D:jobs
async fn finish(db: &Db) { prepare("delete from jobs").execute(db).await?; }
