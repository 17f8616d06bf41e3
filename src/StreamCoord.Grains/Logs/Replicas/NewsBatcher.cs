using StreamCoord.Grains.Leadership;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Batches row announcements to one node. Announcements queue up while calls are in flight, so the thousands caused by a silo joining or
/// leaving need only a few calls. Thread-safe.
/// </summary>
/// <param name="tell">Sends a batch to the node. Must not throw.</param>
internal sealed class NewsBatcher(Func<IReadOnlyList<LeadershipNews>, Task> tell)
{
    /// <summary>More than one, so that a hung call does not block the rest.</summary>
    private const int CallsInFlightMax = 4;

    /// <summary>About 100 KB. A single larger announcement is not split.</summary>
    private const int RowsPerCallMax = 1_000;

    // Guards _waiting and _inFlight, the number of running send loops.
    private readonly Lock _lock = new();
    private readonly Queue<(IReadOnlyList<LeadershipRow> Rows, TaskCompletionSource Done)> _waiting = new();
    private int _inFlight;

    /// <summary>Completes when the announcement was delivered or has failed.</summary>
    public Task NotifyAsync(IReadOnlyList<LeadershipRow> rows)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _waiting.Enqueue((rows, done));
            if (_inFlight == CallsInFlightMax)
            {
                return done.Task;
            }
            _inFlight++;
        }
        _ = Task.Run(RunAsync);
        return done.Task;
    }

    private async Task RunAsync()
    {
        while (Take() is { Count: > 0 } taken)
        {
            await tell([.. taken.SelectMany(each => each.Rows).Select(LeadershipNews.Of)]);
            taken.ForEach(each => each.Done.SetResult());
        }
    }

    private List<(IReadOnlyList<LeadershipRow> Rows, TaskCompletionSource Done)> Take()
    {
        lock (_lock)
        {
            List<(IReadOnlyList<LeadershipRow>, TaskCompletionSource)> taken = [];
            int count = 0;
            while (
                _waiting.TryPeek(out (IReadOnlyList<LeadershipRow> Rows, TaskCompletionSource Done) next)
                && (taken.Count == 0 || count + next.Rows.Count <= RowsPerCallMax)
            )
            {
                taken.Add(_waiting.Dequeue());
                count += next.Rows.Count;
            }
            if (taken.Count == 0)
            {
                _inFlight--;
            }
            return taken;
        }
    }
}
