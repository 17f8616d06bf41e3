using Orleans.Streams;
using StreamCoord.Streaming.Events;
using StreamCoord.Streaming.ZNodes;

namespace StreamCoord.Streaming;

/// <summary>The subscriber's next events were deleted or cannot be read. The subscription resumes after them.</summary>
[GenerateSerializer, Alias("StreamCoord.EventGapException")]
public sealed class EventGapException : Exception
{
    internal EventGapException(StreamId stream, EventPlaces places, Offset from, Offset resumesAt, string reason)
        : base($"Stream {stream} cannot continue from offset {from}: {reason} The subscription resumes at offset {resumesAt}.") =>
        (From, ResumesAt) = (places.At(from), places.At(resumesAt));

    internal EventGapException(StreamId stream, Zxid from, Zxid resumesAt, string reason)
        : base($"Stream {stream} cannot continue from zxid {from}: {reason} The subscription resumes at zxid {resumesAt}.") =>
        (From, ResumesAt) = (new ChangePlace(from, 0).Token, new ChangePlace(resumesAt, 0).Token);

    /// <summary>The token at which the gap starts.</summary>
    [Id(0)]
    public StreamSequenceToken From { get; }

    /// <summary>The token at which the subscription resumes.</summary>
    [Id(1)]
    public StreamSequenceToken ResumesAt { get; }
}
