using System.Collections.Concurrent;

namespace StreamCoord.Client.Handling;

/// <summary>What holds up a host's workers and consumers, for the health check. Safe for concurrent use.</summary>
internal sealed class HandlerProblems
{
    private const int ShownMax = 3;

    private readonly ConcurrentDictionary<object, string> _bySource = new();

    /// <summary>Returns false if the source has already reported this problem.</summary>
    public bool Report(object source, string problem)
    {
        bool isNew = _bySource.GetValueOrDefault(source) != problem;
        _bySource[source] = problem;
        return isNew;
    }

    public void Clear(object source) => _bySource.TryRemove(source, out _);

    /// <summary>Returns null if there is no problem.</summary>
    public string? Describe() => _bySource.Values.Distinct().Take(ShownMax).ToArray() is [_, ..] shown ? string.Join(' ', shown) : null;

    /// <summary>
    /// Returns the reason for a failure. It begins with the innermost cause, because a dead letter keeps only its beginning.
    /// </summary>
    public static string ReasonOf(Exception failure)
    {
        Exception cause = failure;
        while (cause is { InnerException: { } inner } and not StreamCoordException)
        {
            cause = inner;
        }
        return $"{cause.GetType().Name}: {cause.Message}" + (cause == failure ? "" : $" (in {failure.GetType().Name}: {failure.Message})");
    }
}
