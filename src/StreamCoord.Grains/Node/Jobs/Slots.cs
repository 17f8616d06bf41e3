namespace StreamCoord.Grains.Jobs;

/// <summary>Limits how much work of one kind a silo does at once.</summary>
internal static class Slots
{
    /// <summary>Runs work once a slot is free.</summary>
    public static async Task RunAsync(this SemaphoreSlim slots, Func<Task> work, CancellationToken stop)
    {
        await slots.WaitAsync(stop);
        try
        {
            await work();
        }
        finally
        {
            slots.Release();
        }
    }

    /// <inheritdoc cref="RunAsync(SemaphoreSlim, Func{Task}, CancellationToken)"/>
    public static async Task<T> RunAsync<T>(this SemaphoreSlim slots, Func<Task<T>> work, CancellationToken stop)
    {
        T result = default!;
        await slots.RunAsync(
            async () =>
            {
                result = await work();
            },
            stop
        );
        return result;
    }
}
