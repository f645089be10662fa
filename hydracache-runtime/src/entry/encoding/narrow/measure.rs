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
    /// The struct is larger than the fields that it has read, so it probably has another one.
    pub(crate) has_room: bool,
}

/// Decodes a value, and lists each kind of struct in it in `structs`, even if decoding fails. `omitted` names
/// the fields that are left out while they are empty.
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

/// What all levels of one value share.
struct Run<'a> {
    omitted: &'a [&'static str],
    structs: RefCell<Vec<Measured>>,
}

/// The parts that one visitor has read.
struct Fields<'a> {
    run: &'a Run<'a>,
    names: Names,
    /// The fields that may be omitted, and were not read yet.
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

    /// Lists the struct that a visitor has made, once for each type. `are_all` says that the parts that were
    /// read are the fields of the struct, which is not so with `flatten`.
    fn record(&self, Made { layout, visitor }: &Made, are_all: bool) {
        let Some(name_of_visitor) = visitor else { return };
        let visitor = name_of_visitor();
        let mut all = self.run.structs.borrow_mut();
        if all.iter().any(|known| known.visitor == visitor) {
            return;
        }
        // A visitor that is written by hand may compute further fields, so its size proves nothing.
        let Some(name) = derived_for(visitor) else { return };
        let needed = self.bytes.get().next_multiple_of(layout.align());
        let has_room = are_all && !self.has_ignored.get() && layout.size() > needed;
        all.push(Measured {
            visitor,
            path: path_of(name),
            fields: self.names,
            count: self.count.get(),
            has_room,
        });
    }
}

/// The type for which serde has derived a visitor, or `None` if it has not. The name of such a visitor is
/// like `app::_::<impl Deserialize for app::User>::deserialize::__Visitor`.
fn derived_for(visitor: &str) -> Option<&str> {
    let (scope, _) = visitor.split_once("::__Visitor")?;
    let (_, name) = scope.rsplit_once(" for ")?;
    Some(name)
}

/// A source that measures each struct that is read from it. It has the [`Fields`] of the value around it.
struct WatchedSource<'a, 'de>(&'a mut dyn Source<'de>, &'a Fields<'a>);

impl<'de> Source<'de> for WatchedSource<'_, 'de> {
    fn read(&mut self, hint: Hint, sink: &mut dyn Sink<'de>) -> Result<(), Error> {
        let outer = self.1;
        let made = sink.made();
        let names: Names = match hint {
            // The name of a field belongs to the struct around it, which then no longer awaits that field.
            Hint::Field() => return self.0.read(hint, &mut WatchedSink(sink, outer)),
            Hint::Ignored() => {
                outer.has_ignored.set(true);
                &[]
            }
            Hint::Struct(_, names) => names,
            _ => &[],
        };
        let fields = Fields::new(outer.run, names);
        let read = self.0.read(hint, &mut WatchedSink(sink, &fields));
        match hint {
            Hint::Struct(..) | Hint::TupleStruct(..) => fields.record(made, read.is_ok()),
            // A struct with `flatten` asks for a map.
            Hint::Map() => fields.record(made, false),
            _ => {}
        }
        read
    }

    fn is_human_readable(&self) -> bool {
        self.0.is_human_readable()
    }
}

/// A sink that also watches the parts of what it gets, and notes which names of fields were read.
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

/// Adds up the sizes of the parts that a visitor reads. After the last field of a struct, it offers the
/// omitted ones with stand-ins for their values, because only reading a field shows its size.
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
            let mut noticed = Noticed { sink: WatchedSink(sink, self.fields), has_event: false };
            self.parts.read(part, &mut noticed)?;
            // A map has ended when it gives no further key.
            self.has_ended = is_key && !noticed.has_event;
            if !self.has_ended {
                return Ok(());
            }
        }
        // The bytes have no more fields. Each omitted one follows as its name, and then as an empty value.
        let text = if is_key { self.fields.awaited.borrow_mut().pop() } else { Some("") };
        match text {
            Some(text) => sink.take(Event::Newtype(&mut StandIn(text))),
            None => Ok(()),
        }
    }

    fn size_hint(&self) -> Option<usize> {
        self.parts.size_hint()
    }
}

/// Remembers whether there was an event.
struct Noticed<S> {
    sink: S,
    has_event: bool,
}

impl<'de, S: Sink<'de>> Sink<'de> for Noticed<S> {
    fn take(&mut self, event: Event<'_, 'de>) -> Result<(), Error> {
        self.has_event = true;
        self.sink.take(event)
    }
}

/// Answers a request for a string with this text, and any other request with an empty value of its kind.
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
