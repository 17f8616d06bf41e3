using StreamCoord.Groups.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// The workers that wait for records of a share partition. Waking all of them for one record would be wasteful, and one alone may be busy
/// with another partition by now. So it wakes one, then two, then four, until nothing is left. Called only by the grain.
/// </summary>
internal sealed class WaitingWorkers(SharePartition core, ShareTerm term, TimeProvider time, CancellationToken stopping)
{
    private const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;

    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(4);

    // By member id, the longest waiting first.
    private readonly OrderedDictionary<string, TaskCompletionSource> _waiting = [];
    private TaskCompletionSource? _changed;
    private Task _waking = Task.CompletedTask;

    private bool HasWork => term.HasEnded || core.FindNext(0, term.Log.ReadableEnd(core.Settings.Isolation).Value) is not null;

    public void Notify() => _changed?.TrySetResult();

    public async Task WaitAsync(string memberId, TimeSpan limit)
    {
        if (HasWork)
        {
            return;
        }
        _waiting.TryAdd(memberId, new(TaskCreationOptions.RunContinuationsAsynchronously));
        TaskCompletionSource woken = _waiting[memberId];
        _waking = _waking.IsCompleted ? WakeAsync() : _waking;
        await woken.Task.WaitAsync(limit, time, stopping).ConfigureAwait(Quietly);
        if (woken.TrySetResult())
        {
            _waiting.Remove(memberId);
        }
    }

    private async Task WakeAsync()
    {
        while (_waiting.Count > 0)
        {
            await WaitForChangeAsync();
            for (int count = 1; _waiting.Count > 0 && HasWork; count = Math.Min(2 * count, 1_024))
            {
                foreach ((string memberId, TaskCompletionSource woken) in _waiting.Take(count).ToArray())
                {
                    _waiting.Remove(memberId);
                    woken.SetResult();
                }
                await Task.Delay(Turn, time);
            }
        }
    }

    private async Task WaitForChangeAsync()
    {
        _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using var done = new CancellationTokenSource();
        Task grown =
            core.CanLock && core.CanAdmit
                ? term.Log.Reads.WaitForRecordsAsync(new Offset(core.End), core.Settings.Isolation, done.Token)
                : _changed.Task;
        await Task.WhenAny(grown, _changed.Task)
            .ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await done.CancelAsync();
    }
}
