using StreamCoord.Figures;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups.Consumer;

namespace StreamCoord.Grains.Figures;

/// <summary>
/// Shares one snapshot among all requests until it expires, a topic is created or deleted, or it is invalidated. Thread-safe.
/// </summary>
internal sealed class SharedSnapshot(Func<Task<(ClusterSnapshot Snapshot, bool IsComplete)>> take, TopicImages images, TimeProvider time)
{
    // A large snapshot is kept longer, so that the share of time spent on surveys stays small.
    private static readonly TimeSpan LifetimeMin = TimeSpan.FromMilliseconds(900);
    private static readonly TimeSpan LifetimePerItem = TimeSpan.FromMicroseconds(150);

    // After this, a request gets the expired snapshot, so that neither a large survey nor a silent node delays a page.
    private static readonly TimeSpan RefreshPatience = TimeSpan.FromMilliseconds(30);

    // A page that refreshes itself stays within this. An older snapshot could show a silo as healthy that has long failed.
    private static readonly TimeSpan OverdueMax = TimeSpan.FromSeconds(2);

    // Guards the fields below.
    private readonly Lock _lock = new();
    private Shared? _shared;

    // The snapshot that _shared replaces, if only its age is the reason.
    private Shared? _previous;

    public async Task<ClusterSnapshot> ReadAsync()
    {
        (Task<ClusterSnapshot> newest, Task<ClusterSnapshot>? previous) = EnsureSurvey();
        if (previous is null)
        {
            return await newest;
        }
        await ((Task)newest).WaitAsync(RefreshPatience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await (newest.IsCompleted ? newest : previous);
    }

    public void Invalidate()
    {
        lock (_lock)
        {
            (_shared, _previous) = (null, null);
        }
    }

    /// <summary>Releases an expired snapshot.</summary>
    public void Trim()
    {
        lock (_lock)
        {
            (_shared, _previous) = _shared is null || IsExpired(_shared) ? (null, null) : (_shared, _previous);
        }
    }

    private (Task<ClusterSnapshot> Newest, Task<ClusterSnapshot>? Previous) EnsureSurvey()
    {
        lock (_lock)
        {
            if (_shared is null || IsExpired(_shared))
            {
                var shared = new Shared(images.Current, time.GetTimestamp());
                _previous =
                    _shared is { Snapshot.IsCompletedSuccessfully: true } && ReferenceEquals(_shared.Topics, shared.Topics)
                        ? _shared
                        : null;
                shared.Snapshot = Task.Run(() => TakeAsync(shared));
                _shared = shared;
            }
            _previous = _previous is { } last && time.GetElapsedTime(last.BegunAt) < last.Lifetime + OverdueMax ? last : null;
            return (_shared.Snapshot!, _previous?.Snapshot);
        }
    }

    private bool IsExpired(Shared shared) =>
        shared.Snapshot!.IsCompleted
        && (!ReferenceEquals(shared.Topics, images.Current) || time.GetElapsedTime(shared.BegunAt) >= shared.Lifetime);

    private async Task<ClusterSnapshot> TakeAsync(Shared shared)
    {
        (ClusterSnapshot snapshot, _) = await take();
        int items = snapshot.Topics.Values.Sum(topic => topic.Logs.Count) + snapshot.Groups.Count;
        shared.Lifetime = time.GetElapsedTime(shared.BegunAt) + LifetimeMin + (items * LifetimePerItem);
        return snapshot;
    }

    private sealed record Shared(TopicImage Topics, long BegunAt)
    {
        public Task<ClusterSnapshot>? Snapshot { get; set; }

        /// <summary>Set before the snapshot completes; zero if it fails.</summary>
        public TimeSpan Lifetime { get; set; }
    }
}
