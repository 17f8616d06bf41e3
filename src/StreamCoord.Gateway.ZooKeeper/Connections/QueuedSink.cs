using System.Collections.Concurrent;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Connections;

/// <summary>Paces a sink for an <see cref="ICoordination"/> that does not, by queuing the output while the sink is not writable.</summary>
internal sealed class QueuedSink(IPacedSink sink) : IConnectionSink
{
    // Requests without a reply, oldest first. Replies arrive in the same order.
    private readonly ConcurrentQueue<IPacedRequest> _requests = new();

    // The last queued delivery. Needs no lock, because a sink is called on one thread at a time.
    private Task _last = Task.CompletedTask;

    // Queued events. Changed with Interlocked.
    private int _events;

    /// <summary>Takes the request that the caller submits next.</summary>
    public void Begin() => _requests.Enqueue(sink.TakeRequest());

    /// <inheritdoc/>
    public void Reply(long tag, ZNodeReply reply)
    {
        Invariant.Holds(_requests.TryDequeue(out IPacedRequest? request));
        request!.Completed(reply);
        Enqueue(() => request.Deliver(reply));
    }

    /// <inheritdoc/>
    public void Event(WatchEvent watchEvent, bool replayed)
    {
        if (Interlocked.Increment(ref _events) > sink.EventsMax && !replayed)
        {
            sink.Overflowed();
            return;
        }
        Enqueue(() =>
        {
            Interlocked.Decrement(ref _events);
            sink.Event(watchEvent, replayed);
        });
    }

    /// <inheritdoc/>
    public void Flush() => Enqueue(sink.Flush);

    /// <inheritdoc/>
    public void Broken(string reason) => Enqueue(() => sink.Broken(reason));

    private void Enqueue(Action deliver) => _last = DeliverAsync(_last, deliver);

    private async Task DeliverAsync(Task previous, Action deliver)
    {
        await previous;
        deliver();
        await sink.Writable;
    }
}
