using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace StreamCoord.Grains.Jobs;

/// <summary>
/// Runs background steps. A failed one is shown as a problem and repeated later, and must not stop the others. An unexpected exception is
/// logged here, because callers keep at most its message. One per silo; thread-safe.
/// </summary>
internal sealed partial class Attempts(TimeProvider time, ILogger<Attempts> logger)
{
    private const int ConcurrentMax = 128;

    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(1);

    // When each kind was last logged. Steps are retried several times a second.
    private readonly ConcurrentDictionary<Type, long> _loggedAt = [];

    /// <summary>Returns the message of the failure, or null.</summary>
    public async Task<string?> TryAsync(Func<Task> step)
    {
        try
        {
            await step();
            return null;
        }
        catch (Exception failure) when (failure.IsUnexpected())
        {
            if (!_loggedAt.TryGetValue(failure.GetType(), out long at) || time.GetElapsedTime(at) >= RepeatInterval)
            {
                _loggedAt[failure.GetType()] = time.GetTimestamp();
                LogUnexpected(logger, failure);
            }
            return $"An unexpected {failure.GetType().Name} occurred, and was logged: {failure.Message}";
        }
#pragma warning disable CA1031 // The caller reports every failure.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return failure.Brief();
        }
    }

    /// <summary>Runs a step for all items, on the caller's scheduler. The steps may change the collection. Returns the failures.</summary>
    public async Task<List<string>> TryEachAsync<T>(IEnumerable<T> items, Func<T, string> describe, Func<T, Task> step)
    {
        List<string> problems = [];
        foreach (T[] chunk in items.ToArray().Chunk(ConcurrentMax))
        {
            string?[] failures = await Task.WhenAll(chunk.Select(item => TryAsync(() => step(item))));
            problems.AddRange(
                chunk.Zip(failures).Where(each => each.Second is not null).Select(each => $"{describe(each.First)}: {each.Second}")
            );
        }
        return problems;
    }

    [LoggerMessage(2616, LogLevel.Error, "A background step failed with an unexpected exception. Please report it with this stack trace.")]
    private static partial void LogUnexpected(ILogger logger, Exception failure);
}
