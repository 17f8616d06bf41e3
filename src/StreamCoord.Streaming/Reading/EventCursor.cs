using Orleans.Streams;
using StreamCoord.Streaming.Cursors;
using StreamCoord.Streaming.Events;

namespace StreamCoord.Streaming.Reading;

/// <summary>Adapts a <see cref="Follower"/> to an Orleans cursor. Called only on the queue's pulling agent.</summary>
internal sealed class EventCursor(PartitionQueue queue, Follower first) : StreamCursor(queue, first.Stream)
{
    private readonly EventPlaces _places = queue.PlacesOf(first.Stream);

    public Follower Follower { get; set; } = first;

    /// <inheritdoc/>
    public override void Dispose() => queue.End(this);

    /// <inheritdoc/>
    protected override IBatchContainer? Take()
    {
        StreamEvent[] taken = Follower.Take(queue.EventsPerCall);
        EventBatch? batch =
            taken.Length == 0
                ? null
                : new(
                    Stream,
                    Array.ConvertAll(taken, one => new SentEvent(one.Offset, one.Value)),
                    _places.Behind(taken[^1].Offset, Follower.IsBehind),
                    Follower.Id,
                    queue.News
                );
        queue.Taken(Follower);
        return batch;
    }

    /// <inheritdoc/>
    protected override void Revive() => Follower.HasEnded = false;
}
