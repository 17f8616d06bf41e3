namespace StreamCoord.Client.Keys;

/// <summary>
/// Sends the items of concurrent callers in shared calls. An item joins only a call that has not begun, so its reply is never older than
/// the item. Nothing lingers: items accumulate only while earlier calls are in flight. Safe for concurrent use.
/// </summary>
/// <param name="itemsMax">The most items of one call.</param>
/// <param name="send">Makes a call. Runs on the thread pool, without a caller's context.</param>
internal sealed class Coalescer<TItem, TReply>(int itemsMax, Func<TItem[], Task<TReply>> send)
{
    // With a second call, one that waits for the disk does not stop all others.
    private const int InFlightMax = 2;

    // Guards all fields below.
    private readonly Lock _gate = new();

    // The calls that have not begun, oldest first.
    private readonly Queue<Call> _waiting = [];

    // The last of _waiting, or null if there is none.
    private Call? _open;

    // The send loops that are scheduled or running.
    private int _loops;

    /// <summary>Adds an item to the next call, and returns that call's reply.</summary>
    /// <param name="item">The item.</param>
    /// <param name="index">Its position in the call.</param>
    public Task<TReply> Join(TItem item, out int index)
    {
        lock (_gate)
        {
            if (_open is null || _open.Items.Count == itemsMax)
            {
                _waiting.Enqueue(_open = new Call());
                if (_loops < InFlightMax)
                {
                    _loops++;
                    ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.RunAsync(), this, preferLocal: false);
                }
            }
            index = _open.Items.Count;
            _open.Items.Add(item);
            return _open.Reply.Task;
        }
    }

    private async Task RunAsync()
    {
        while (TakeNext() is { } call)
        {
            try
            {
                call.Reply.SetResult(await send([.. call.Items]).ConfigureAwait(false));
            }
#pragma warning disable CA1031 // Every exception must reach the callers that wait for this reply.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                call.Reply.SetException(failure);
            }
        }
    }

    private Call? TakeNext()
    {
        lock (_gate)
        {
            if (!_waiting.TryDequeue(out Call? call))
            {
                _loops--;
            }
            _open = _waiting.Count == 0 ? null : _open;
            return call;
        }
    }

    private sealed class Call
    {
        public List<TItem> Items { get; } = [];

        public TaskCompletionSource<TReply> Reply { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
