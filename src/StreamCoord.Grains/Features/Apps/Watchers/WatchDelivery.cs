using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Apps;

/// <summary>
/// Passes the events of one watch to its watcher, in order and at least once. It follows a live watch, and reads from the tree's log
/// whatever that has not covered: at the start, after a lost lease, and when the watcher was too slow. Thread-safe.
/// </summary>
/// <param name="watch">What is watched.</param>
/// <param name="caller">Whose permissions decide which events are shown.</param>
/// <param name="after">The last transaction whose events the watcher has had.</param>
/// <param name="deliver">Calls the watcher.</param>
/// <param name="tree">The tree.</param>
/// <param name="time">The clock.</param>
internal sealed class WatchDelivery(
    StoredWatcher watch,
    ZNodeCaller caller,
    long after,
    Func<ZNodeEvent, Task> deliver,
    ICoordination tree,
    TimeProvider time
)
{
    private const int QueuedMax = 1_000;

    // How often each event of the transaction after the position was delivered. Used only by RunAsync.
    private readonly Dictionary<ZNodeEvent, int> _delivered = [];

    // Written only by RunAsync. Accessed with Volatile.
    private long _position = after;
    private volatile ICoordinationConnection? _connection;
    private volatile WatchFailure? _failure;

    /// <summary>The last transaction whose events were all delivered.</summary>
    public long Position => Volatile.Read(ref _position);

    /// <summary>Why the watcher gets no events now; null if it does.</summary>
    public WatchFailure? Failure => _failure;

    /// <summary>Moves <see cref="Position"/> to the present once the events before it are delivered, even if there are none.</summary>
    public void Mark() => _connection?.Pass(WatchFeed.LifeTag);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await RepeatAsync(() => FollowAsync(stop), stop);
        }
    }

    private static ZNodeEvent EventOf(WatchEvent change) => new((ZNodeEventKind)change.Type, change.Path, change.Zxid.Value);

    private async Task FollowAsync(CancellationToken stop)
    {
        var feed = new WatchFeed(QueuedMax);
        await using ICoordinationConnection connection = tree.Connect(caller, feed);
        connection.AddWatch(WatchFeed.ArmTag, watch.Path, watch.IsRecursive ? WatchKinds.PersistentRecursive : WatchKinds.Persistent);
        Zxid armed = AppZNodes.Require(await feed.Armed.WaitAsync(stop)).Zxid;
        _failure = null;
        await CatchUpAsync(armed, stop);
        long known = Advance(armed.Value);
        _connection = connection;
        try
        {
            await foreach (WatchItem item in feed.Items.ReadAllAsync(stop))
            {
                if (item.Event is null)
                {
                    Advance(item.Zxid.Value);
                }
                else if (item.Zxid.Value > known)
                {
                    await DeliverAsync(item.Event, stop);
                }
            }
        }
        finally
        {
            _connection = null;
        }
    }

    private async Task CatchUpAsync(Zxid armed, CancellationToken stop)
    {
        WatchKinds kinds = watch.IsRecursive ? WatchKinds.PersistentRecursive : WatchKinds.Data | WatchKinds.Children;
        // The queue may have overflowed within a large transaction, whose history starts at its first event.
        Dictionary<ZNodeEvent, int> known = new(_delivered);
        try
        {
            await foreach (WatchEvent change in tree.ReadHistoryAsync(caller, watch.Path, kinds, new Zxid(Position), stop))
            {
                if (change.Zxid > armed)
                {
                    break;
                }
                if (known.GetValueOrDefault(EventOf(change)) > 0)
                {
                    known[EventOf(change)]--;
                    continue;
                }
                await DeliverAsync(change, stop);
            }
        }
        catch (HistoryGoneException)
        {
            // The live watch is set by now, so a watcher that reads again misses nothing more.
            await RepeatAsync(() => deliver(new(ZNodeEventKind.Missed, watch.Path, armed.Value)), stop);
        }
    }

    private async Task DeliverAsync(WatchEvent change, CancellationToken stop)
    {
        // The transaction may have further events.
        Advance(change.Zxid.Value - 1);
        ZNodeEvent next = EventOf(change);
        await RepeatAsync(() => deliver(next), stop);
        _delivered[next] = _delivered.GetValueOrDefault(next) + 1;
    }

    private long Advance(long zxid)
    {
        if (zxid > _position)
        {
            _delivered.Clear();
            Volatile.Write(ref _position, zxid);
        }
        return _position;
    }

    private async Task RepeatAsync(Func<Task> step, CancellationToken stop)
    {
        for (Backoff? backoff = null; ; await (backoff ??= new(50, 10_000)).WaitAsync(time, stop))
        {
            stop.ThrowIfCancellationRequested();
            try
            {
                await step();
                _failure = null;
                return;
            }
#pragma warning disable CA1031 // The watcher is an app's code, and no failure may cost it an event.
            catch (Exception failure) when (!stop.IsCancellationRequested)
#pragma warning restore CA1031
            {
                _failure = new(failure.Brief(), _failure?.Since ?? time.GetTimestamp());
            }
        }
    }
}

/// <summary>The latest of a row of failures, and the timestamp of the first.</summary>
internal sealed record WatchFailure(string Reason, long Since);
