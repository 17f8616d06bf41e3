namespace StreamCoord.EventSourcing;

/// <summary>The names of the headers of an event's record. Their values are UTF-8 text.</summary>
public static class EventHeaders
{
    /// <summary>The name of the event's type, as in <see cref="EventSourcingOptions.Events"/>. Other writers must set it.</summary>
    public const string Type = "streamcoord.event.type";

    /// <summary>The grain's version after the event, from 1. Other writers may omit it.</summary>
    public const string Version = "streamcoord.event.version";

    /// <summary>A unique id, by which a grain recognizes its own event after a lost response. Other writers may omit it.</summary>
    public const string Id = "streamcoord.event.id";
}
