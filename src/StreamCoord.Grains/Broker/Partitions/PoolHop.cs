namespace StreamCoord.Grains.Partitions;

/// <summary>Keeps callers that may block off the disk threads.</summary>
internal static class PoolHop
{
    /// <summary>Returns a task with the same outcome, whose callers resume on the thread pool.</summary>
    public static Task<T>? After<T>(Task<T>? task) =>
        task is null or { IsCompleted: true } ? task : task.ContinueWith(static done => done, TaskScheduler.Default).Unwrap();
}
