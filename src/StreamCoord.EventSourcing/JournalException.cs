namespace StreamCoord.EventSourcing;

/// <summary>A grain cannot read or write its events. The activation ends, and the next call reads the topic again.</summary>
[GenerateSerializer, Alias("StreamCoord.JournalException")]
public sealed class JournalException : Exception
{
    // It has no inner exception, because Orleans may be unable to send that to the caller.
    internal JournalException(string message)
        : base(message) { }
}
