namespace StreamCoord.Grains.Leadership;

/// <summary>
/// Batches per-partition requests to the leadership table. Requests queue up while one call is in flight, so a thousand partitions need
/// only a few calls. Thread-safe.
/// </summary>
/// <typeparam name="T">A request for one partition.</typeparam>
/// <param name="ask">Sends a batch to the table and returns the resulting rows.</param>
/// <param name="partitionOf">Returns a request's partition. A batch has at most one request per partition.</param>
internal sealed class RowBatcher<T>(Func<IReadOnlyList<T>, Task<IReadOnlyList<LeadershipRow>>> ask, Func<T, (TopicId, int)> partitionOf)
{
    private const int RequestsMax = 2_000;

    // Guards _waiting and _isRunning, which is true while the single send loop runs.
    private readonly Lock _lock = new();
    private readonly Queue<(T Request, TaskCompletionSource<LeadershipRow?> Done)> _waiting = new();
    private bool _isRunning;

    /// <summary>Queues a request. Returns the resulting row, or null if it does not exist.</summary>
    public Task<LeadershipRow?> AskAsync(T request)
    {
        var done = new TaskCompletionSource<LeadershipRow?>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _waiting.Enqueue((request, done));
            if (_isRunning)
            {
                return done.Task;
            }
            _isRunning = true;
        }
        _ = Task.Run(RunAsync);
        return done.Task;
    }

    private async Task RunAsync()
    {
        while (Take() is { Count: > 0 } requests)
        {
            try
            {
                IReadOnlyList<LeadershipRow> rows = await ask([.. requests.Select(each => each.Request)]);
                Dictionary<(TopicId, int), LeadershipRow> found = rows.ToDictionary(row => (row.TopicId, row.Partition));
                foreach ((T request, TaskCompletionSource<LeadershipRow?> done) in requests)
                {
                    done.SetResult(found.GetValueOrDefault(partitionOf(request)));
                }
            }
#pragma warning disable CA1031 // Every failure must reach the callers.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                requests.ForEach(each => each.Done.TrySetException(failure));
            }
        }
    }

    private List<(T Request, TaskCompletionSource<LeadershipRow?> Done)> Take()
    {
        lock (_lock)
        {
            List<(T, TaskCompletionSource<LeadershipRow?>)> taken = [];
            var partitions = new HashSet<(TopicId, int)>();
            while (
                taken.Count < RequestsMax
                && _waiting.TryPeek(out (T Request, TaskCompletionSource<LeadershipRow?> Done) next)
                && partitions.Add(partitionOf(next.Request))
            )
            {
                taken.Add(_waiting.Dequeue());
            }
            _isRunning = taken.Count > 0;
            return taken;
        }
    }
}
