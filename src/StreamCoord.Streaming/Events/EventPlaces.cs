using Orleans.Providers.Streams.Common;
using Orleans.Streams;

namespace StreamCoord.Streaming.Events;

/// <summary>
/// Converts between one partition's offsets and a stream's sequence tokens. An event's token is its offset with index 0, and subscribing
/// with it starts at that event. A higher index means the position after the event; Orleans stores such a token (<see cref="Behind"/>) for
/// each delivery. Immutable.
/// </summary>
/// <param name="Guest">
/// The partition if it is not the stream's own, as with another partitioner. Its tokens have three negative indexes of their own.
/// </param>
internal readonly record struct EventPlaces(int? Guest)
{
    private const int IndexesPerGuest = 3;

    private int AtEvent => Guest is { } partition ? int.MinValue + (IndexesPerGuest * partition) : 0;

    /// <summary>The token index for a delivery to a caught-up subscriber, which has received all earlier events.</summary>
    private int WithAllBefore => Guest is null ? int.MaxValue : AtEvent + IndexesPerGuest - 1;

    /// <summary>The token index for a delivery to a subscriber that is catching up, which must resume exactly there.</summary>
    private int FromThePast => WithAllBefore - 1;

    /// <summary>The places that a token is one of.</summary>
    public static EventPlaces Of(StreamSequenceToken token) =>
        new(token.EventIndex < 0 ? (token.EventIndex - int.MinValue) / IndexesPerGuest : null);

    /// <summary>The token of an event.</summary>
    public EventSequenceTokenV2 At(Offset offset) => new(offset.Value, AtEvent);

    /// <summary>The token for the position after a delivery's last event.</summary>
    public EventSequenceTokenV2 Behind(Offset last, bool isFromThePast) => new(last.Value, isFromThePast ? FromThePast : WithAllBefore);

    /// <summary>Returns the offset at which a subscriber resumes.</summary>
    /// <param name="token">The subscriber's token, which is one of these places.</param>
    /// <param name="checkpoint">Every caught-up subscriber has received all events below this offset.</param>
    public Offset NextOf(StreamSequenceToken token, Offset checkpoint)
    {
        var next = new Offset(token.SequenceNumber + (token.EventIndex > AtEvent ? 1 : 0));
        return token.EventIndex == WithAllBefore ? Offset.Max(next, checkpoint) : next;
    }
}
