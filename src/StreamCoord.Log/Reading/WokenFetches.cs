using StreamCoord.Log.Appending;
using StreamCoord.Threads;

namespace StreamCoord.Log.Reading;

/// <summary>Resumes the fetches that waited for a log, on the thread that committed its records (ADR 0058).</summary>
internal sealed class WokenFetches(List<TaskCompletionSource> waits) : IThreadPoolWorkItem
{
    /// <summary>More fetches would keep the thread from the next write for too long, so the pool resumes the rest.</summary>
    private const int PerThreadMax = 32;

    private bool _hasYielded;

    /// <summary>Resumes the fetches once this thread holds no lock.</summary>
    public static void Add(List<TaskCompletionSource>? waits)
    {
        if (waits is not null)
        {
            AnsweredAppends.Together(AnsweredAppends.Add, new WokenFetches(waits));
        }
    }

    public void Execute()
    {
        if (!_hasYielded)
        {
            // The other logs of a round come first, so that their producers do not wait for these readers.
            _hasYielded = true;
            using FollowUps.Scope scope = FollowUps.Collect();
            FollowUps.Add(this);
            return;
        }
        while (waits.Count > PerThreadMax)
        {
            ThreadPool.UnsafeQueueUserWorkItem(new WokenFetches(waits[^PerThreadMax..]), preferLocal: false);
            waits.RemoveRange(waits.Count - PerThreadMax, PerThreadMax);
        }
        using SharedTails? tails = waits.Count > 1 ? SharedTails.Begin() : null;
        waits.ForEach(static wait => wait.SetResult());
    }
}
