namespace StreamCoord.Grains.Jobs;

/// <summary>Runs background steps. A failed one is shown as a problem and repeated later, and must not stop the others.</summary>
internal static class Attempts
{
    private const int ConcurrentMax = 128;

    /// <summary>Returns the message of the failure, or null.</summary>
    public static async Task<string?> TryAsync(Func<Task> step)
    {
        try
        {
            await step();
            return null;
        }
#pragma warning disable CA1031 // The caller reports every failure.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            // Orleans puts a whole exception into the message of a rejected call.
            return failure.Message.Split($"{Environment.NewLine}   at ", 2)[0];
        }
    }

    /// <summary>Runs a step for all items, on the caller's scheduler. The steps may change the collection. Returns the failures.</summary>
    public static async Task<List<string>> TryEachAsync<T>(IEnumerable<T> items, Func<T, string> describe, Func<T, Task> step)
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
}
