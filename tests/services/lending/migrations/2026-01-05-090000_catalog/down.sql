drop table book_loans;
drop table members;
drop table books;
drop table authors;
