using Microsoft.Extensions.Logging;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Runs a step for each name whose service znodes have changed, and another for all names whenever changes may have been missed. Steps run
/// concurrently, and a failed one is repeated. To keep what they read, use a <see cref="ZNodeCache{T}"/>. Thread-safe.
/// </summary>
internal sealed class ZNodeFollower : IDisposable
{
    // No name is empty.
    private const string Everything = "";

    private readonly WorkQueue<string> _due;

    /// <param name="parts">The watch and the clock.</param>
    /// <param name="logger">Logs failed steps.</param>
    /// <param name="nameOf">Returns the name that a change concerns, or null. Must not block.</param>
    /// <param name="followAll">The step for all names.</param>
    /// <param name="follow">The step for one.</param>
    public ZNodeFollower(
        TreeFollowing parts,
        ILogger logger,
        Func<WatchEvent, string?> nameOf,
        Func<Task> followAll,
        Func<string, Task> follow
    )
    {
        _due = new WorkQueue<string>(name => name == Everything ? followAll() : follow(name), parts.Time, logger);
        parts.Watch.Interrupted += AddAll;
        parts.Watch.Changed += change =>
        {
            if (nameOf(change) is { } name)
            {
                Add(name);
            }
        };
    }

    public void Add(string name) => _due.Add(name);

    public void AddAll() => _due.Add(Everything);

    public void Dispose() => _due.Dispose();
}
