namespace StreamCoord.Gateway.Http;

/// <summary>Runs a call for each of many topics or partitions, with a limit on the calls in flight.</summary>
internal static class Concurrently
{
    private const int CallsMax = 32;

    /// <summary>Returns the results in the order of the items.</summary>
    public static async Task<TResult[]> SelectAsync<T, TResult>(this IEnumerable<T> items, Func<T, Task<TResult>> call)
    {
        T[] all = [.. items];
        var results = new TResult[all.Length];
        await Parallel.ForAsync(0, all.Length, new ParallelOptions { MaxDegreeOfParallelism = CallsMax }, async (i, _) =>
            results[i] = await call(all[i])
        );
        return results;
    }
}
