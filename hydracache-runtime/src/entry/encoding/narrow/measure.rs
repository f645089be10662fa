//! Decodes a value and compares the size of each derived struct with that of the fields which it reads.

use std::cell::{Cell, RefCell};

use erased_serde::Error;

use super::source::{Access, Event, Hint, Made, Part, Sink, Source, source};
use super::{Names, Narrow};
use crate::base::type_names::path_of;

/// A struct with a derived `Deserialize`.
#[derive(Clone, Copy)]
pub(crate) struct Measured {
    visitor: &'static str,
    pub(crate) path: &'static str,
    /// The names that serde reads, with their aliases.
    pub(crate) fields: Names,
    /// How many fields it has read.
    pub(crate) count: usize,
    /// It is larger than those need.
    pub(crate) has_room: bool,
}

/// Lists each kind of struct in `structs`. `omitted` names the fields that are left out while they are empty.
pub(crate) fn measure<'de, T>(
    bytes: &mut dyn erased_serde::Deserializer<'de>,
    read_value: fn(Narrow<'_, 'de>) -> Result<T, Error>,
    omitted: &[&'static str],
    structs: &mut Vec<Measured>,
) -> Result<T, Error> {
    let run = Run { omitted, structs: RefCell::default() };
    let read = read_value(Narrow(&mut WatchedSource(&mut source(bytes), &Fields::new(&run, &[]))));
    *structs = run.structs.into_inner();
    read
}

struct Run<'a> {
    omitted: &'a [&'static str],
    structs: RefCell<Vec<Measured>>,
}

/// The parts that one visitor has read.
struct Fields<'a> {
    run: &'a Run<'a>,
    names: Names,
    /// Those that may be omitted, and were not read yet.
    awaited: RefCell<Vec<&'static str>>,
    count: Cell<usize>,
    bytes: Cell<usize>,
    /// A field is written and not read, so its size is unknown. The shape covers it.
    has_ignored: Cell<bool>,
}

impl<'a> Fields<'a> {
    fn new(run: &'a Run<'a>, names: Names) -> Self {
        let awaited = RefCell::new(run.omitted.iter().copied().filter(|name| names.contains(name)).collect());
        Self { run, names, awaited, count: Cell::new(0), bytes: Cell::new(0), has_ignored: Cell::new(false) }
    }

    /// `are_all`: the parts are the fields of the struct, which is not so with `flatten`.
    fn record(&self, Made { layout, visitor }: &Made, are_all: bool) -> Option<()> {
        let (visitor, mut all) = ((*visitor)?(), self.run.structs.borrow_mut());
        if all.iter().any(|known| known.visitor == visitor) {
            return None;
        }
        // A visitor that is written by hand may compute further fields.
        let (_, name) = visitor.split_once("::__Visitor")?.0.rsplit_once(" for ")?;
        let needed = self.bytes.get().next_multiple_of(layout.align());
        let has_room = are_all && !self.has_ignored.get() && layout.size() > needed;
        all.push(Measured {
            visitor,
            path: path_of(name),
            fields: self.names,
            count: self.count.get(),
            has_room,
        });
        Some(())
    }
}

/// Has the fields of the value around it.
struct WatchedSource<'a, 'de>(&'a mut dyn Source<'de>, &'a Fields<'a>);

impl<'de> Source<'de> for WatchedSource<'_, 'de> {
    fn read(&mut self, hint: Hint, sink: &mut dyn Sink<'de>) -> Result<(), Error> {
        let (names, made) = (if let Hint::Struct(_, names) = hint { names } else { &[] }, sink.made());
        match hint {
            Hint::Field() => return self.0.read(hint, &mut WatchedSink(sink, self.1)),
            Hint::Ignored() => self.1.has_ignored.set(true),
            _ => {}
        }
        let fields = Fields::new(self.1.run, names);
        let read = self.0.read(hint, &mut WatchedSink(sink, &fields));
        if matches!(hint, Hint::Struct(..) | Hint::TupleStruct(..) | Hint::Map()) {
            fields.record(made, read.is_ok() && !matches!(hint, Hint::Map()));
        }
        read
    }

    fn is_human_readable(&self) -> bool {
        self.0.is_human_readable()
    }
}

struct WatchedSink<'a, 'de>(&'a mut dyn Sink<'de>, &'a Fields<'a>);

impl<'de> Sink<'de> for WatchedSink<'_, 'de> {
    fn take(&mut self, event: Event<'_, 'de>) -> Result<(), Error> {
        let Self(sink, fields) = self;
        let watched = |parts, is_list| WatchedParts { parts, fields, is_list, has_ended: false };
        match event {
            Event::Some(value) => sink.take(Event::Some(&mut WatchedSource(value, fields))),
            Event::Newtype(value) => sink.take(Event::Newtype(&mut WatchedSource(value, fields))),
            Event::Seq(parts) => sink.take(Event::Seq(&mut watched(parts, true))),
            Event::Map(parts) => sink.take(Event::Map(&mut watched(parts, false))),
            Event::Enum(parts) => sink.take(Event::Enum(&mut watched(parts, false))),
            Event::Str(name) | Event::BorrowedStr(name) => {
                fields.awaited.borrow_mut().retain(|awaited| *awaited != name);
                sink.take(event)
            }
            other => sink.take(other),
        }
    }
}

/// After the last field of a struct, it offers the omitted ones: only reading a field shows its size.
struct WatchedParts<'a, 'de> {
    parts: &'a mut dyn Access<'de>,
    fields: &'a Fields<'a>,
    is_list: bool,
    has_ended: bool,
}

impl<'de> Access<'de> for WatchedParts<'_, 'de> {
    fn read(&mut self, part: Part, sink: &mut dyn Sink<'de>) -> Result<(), Error> {
        let is_key = !self.is_list && matches!(part, Part::Next);
        if !is_key {
            self.fields.count.update(|count| count + 1);
            self.fields.bytes.update(|bytes| bytes.saturating_add(sink.made().layout.size()));
        }
        if !self.has_ended {
            let mut noticed = Noticed(WatchedSink(sink, self.fields), false);
            self.parts.read(part, &mut noticed)?;
            self.has_ended = is_key && !noticed.1;
        }
        if !self.has_ended {
            return Ok(());
        }
        let text = if is_key { self.fields.awaited.borrow_mut().pop() } else { Some("") };
        text.map_or(Ok(()), |text| sink.take(Event::Newtype(&mut StandIn(text))))
    }

    fn size_hint(&self) -> Option<usize> {
        self.parts.size_hint()
    }
}

/// Remembers whether there was an event.
struct Noticed<S>(S, bool);

impl<'de, S: Sink<'de>> Sink<'de> for Noticed<S> {
    fn take(&mut self, event: Event<'_, 'de>) -> Result<(), Error> {
        self.1 = true;
        self.0.take(event)
    }
}

/// This text, or the empty value of another kind.
struct StandIn(&'static str);

impl<'de> Source<'de> for StandIn {
    fn read(&mut self, hint: Hint, sink: &mut dyn Sink<'de>) -> Result<(), Error> {
        sink.take(match hint {
            Hint::Field() | Hint::Str() | Hint::String() => Event::BorrowedStr(self.0),
            Hint::Option() => Event::None,
            Hint::Bool() => Event::Bool(false),
            Hint::Bytes() | Hint::ByteBuf() => Event::BorrowedBytes(&[]),
            Hint::Seq() => Event::Seq(self),
            Hint::Map() | Hint::Struct(..) => Event::Map(self),
            Hint::Newtype(_) => Event::Newtype(self),
            _ => Event::U8(0),
        })
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

impl<'de> Access<'de> for StandIn {
    fn read(&mut self, _: Part, _: &mut dyn Sink<'de>) -> Result<(), Error> {
        Ok(())
    }
}
