using System.Collections.Frozen;
using System.Globalization;
using System.Text;
using StreamCoord.Records;

namespace StreamCoord.EventSourcing.Journals;

/// <summary>Converts between events and records. Instantiates only the registered types. Immutable.</summary>
internal sealed class EventFormat(EventSourcingOptions options)
{
    private readonly FrozenDictionary<string, Type> _types = options.Events.ToFrozenDictionary(StringComparer.Ordinal);
    private readonly FrozenDictionary<Type, byte[]> _names = options.Events.ToFrozenDictionary(
        known => known.Value,
        known => Encoding.UTF8.GetBytes(known.Key)
    );

    private readonly FrozenDictionary<string, EventUpgrade[]> _upgrades = options.Upgrades.ToFrozenDictionary(
        first => first.Name,
        first => first.ListSteps(options),
        StringComparer.Ordinal
    );

    /// <summary>Serializes an event and reads it back, so that the grain applies exactly what a later activation will read.</summary>
    /// <exception cref="ArgumentException">The type is not registered.</exception>
    public PendingEvent<TEvent> Prepare<TEvent>(TEvent raised)
        where TEvent : class
    {
        Type type = raised.GetType();
        if (!_names.TryGetValue(type, out byte[]? name))
        {
            throw new ArgumentException(
                $"The event type {type} is not registered for topic '{options.Topic}'. "
                    + $"Call {nameof(EventSourcingOptions)}.{nameof(options.AddEvent)} for it.",
                nameof(raised)
            );
        }
        byte[] value = options.Serializer.Serialize(raised);
        return new((TEvent)options.Serializer.Deserialize(value, type), name, value);
    }

    /// <summary>Creates the record of an event, or the tombstone that clears a log.</summary>
    public static OutgoingRecord Write<TEvent>(PendingEvent<TEvent> pending, byte[] key, int partition, int version)
        where TEvent : class
    {
        var id = new RecordHeader(EventHeaders.Id, Encoding.UTF8.GetBytes(pending.Id));
        RecordHeader[] headers = pending.Event is null
            ? [id]
            :
            [
                new(EventHeaders.Type, pending.TypeName),
                new(EventHeaders.Version, Encoding.UTF8.GetBytes(version.ToString(CultureInfo.InvariantCulture))),
                id,
            ];
        return OutgoingRecord.Of(key, pending.Value) with { Headers = headers, Partition = partition };
    }

    /// <summary>Reads the event of a record that is not a tombstone.</summary>
    /// <exception cref="JournalException">The type is unknown, or the value is malformed.</exception>
    public TEvent Read<TEvent>(in ConsumedRecord record)
        where TEvent : class
    {
        string? name = record.HeaderText(EventHeaders.Type);
        string problem = name is null ? $"It has no header {EventHeaders.Type}." : $"Its type '{name}' is not an event of this grain.";
        try
        {
            if (name is not null && _types.TryGetValue(name, out Type? type) && type.IsAssignableTo(typeof(TEvent)))
            {
                return (TEvent)options.Serializer.Deserialize(record.Value!.Value.Span, type);
            }
            if (name is not null && _upgrades.TryGetValue(name, out EventUpgrade[]? steps))
            {
                object stored = options.Serializer.Deserialize(record.Value!.Value.Span, steps[0].From);
                // Null must not pass, because the journal would take it for a tombstone.
                return steps.Aggregate(stored, (old, step) => step.Convert(old)) as TEvent
                    ?? throw new InvalidOperationException("Its upgrade returns no event of this grain.");
            }
        }
        catch (RenamedPropertyException renamed)
        {
            // Not passed to ReadUnknown, which often just ignores what it gets.
            throw Unreadable(record, $"{renamed.Message} Read the events named '{name}' with {nameof(options.AddUpgrade)}.");
        }
#pragma warning disable CA1031 // The application's serializer may throw anything.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            problem = $"It is not a valid '{name}': {failure.Message}";
        }
        return options.ReadUnknown?.Invoke(record) as TEvent
            ?? throw Unreadable(
                record,
                $"{problem} Register a type that reads it, or set {nameof(EventSourcingOptions)}.{nameof(options.ReadUnknown)}."
            );
    }

    private static JournalException Unreadable(in ConsumedRecord record, string problem) =>
        new($"The event of '{record.KeyText}' at offset {record.Offset} of {record.Partition} cannot be read. {problem}");
}
