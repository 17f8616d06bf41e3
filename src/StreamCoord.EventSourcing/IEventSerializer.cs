namespace StreamCoord.EventSourcing;

/// <summary>Converts events to record values and back. Must be safe for concurrent use.</summary>
public interface IEventSerializer
{
    /// <summary>Returns the value of an event's record.</summary>
    byte[] Serialize(object value);

    /// <summary>Reads a value as one of <see cref="EventSourcingOptions.Events"/>. Throws if it is malformed.</summary>
    object Deserialize(ReadOnlySpan<byte> value, Type type);
}
