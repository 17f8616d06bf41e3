using Orleans.Streams;
using StreamCoord.Streaming.News;

namespace StreamCoord.Streaming.Events;

/// <summary>
/// A batch of one stream's events for a subscriber. An empty batch prompts the agent to poll the stream's cursors. Immutable.
/// </summary>
/// <param name="StreamId">The stream.</param>
/// <param name="Events">The events, in order.</param>
/// <param name="SequenceToken">See <see cref="EventPlaces"/>.</param>
/// <param name="FollowerId">The id of the subscriber's follower.</param>
/// <param name="Queue">The mailbox for reporting unreadable events.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.EventBatch")]
internal sealed record EventBatch(
    [property: Id(0)] StreamId StreamId,
    [property: Id(1)] IReadOnlyList<SentEvent> Events,
    [property: Id(2)] StreamSequenceToken SequenceToken,
    [property: Id(3)] long FollowerId = 0,
    [property: Id(4)] IQueueNewsGrain? Queue = null
) : IBatchContainer
{
    /// <summary>Creates an empty batch that announces events starting at a token.</summary>
    public static EventBatch Call(StreamId stream, StreamSequenceToken from) => new(stream, [], from);

    /// <summary>
    /// Deserializes the events. An unreadable event is skipped and reported to the subscriber through the queue, because throwing here
    /// would make Orleans redeliver it for a minute.
    /// </summary>
    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>()
    {
        foreach (SentEvent one in Events)
        {
            if (TryRead(one, out T item))
            {
                yield return Tuple.Create(item, (StreamSequenceToken)EventPlaces.Of(SequenceToken).At(one.Offset));
            }
        }
    }

    /// <inheritdoc/>
    public bool ImportRequestContext() => false;

    private bool TryRead<T>(SentEvent one, out T item)
    {
        try
        {
            item = EventFormat.Read<T>(StreamId, one.Offset, one.Value);
            return true;
        }
        catch (UnreadableEventException unreadable) when (Queue is not null)
        {
            Queue.Tell(new QueueNews(StreamId, FollowerId, unreadable)).Ignore();
            item = default!;
            return false;
        }
    }
}
