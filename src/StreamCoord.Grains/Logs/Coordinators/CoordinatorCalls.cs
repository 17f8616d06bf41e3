namespace StreamCoord.Grains.Coordinators;

/// <summary>Calls a coordinator, which may be on another silo. Stateless.</summary>
internal static class CoordinatorCalls
{
    /// <summary>
    /// Runs a call. An unreachable silo is reported as NOT_COORDINATOR, so that the client looks up the coordinator again.
    /// </summary>
    public static async Task<T> RunAsync<T>(Func<Task<T>> call, Func<ErrorCode, string, T> refuse)
    {
        try
        {
            return await call();
        }
        catch (Exception failure) when (failure is OrleansException or TimeoutException)
        {
            // Orleans puts the stack trace of a failed connection into its message.
            return refuse(ErrorCode.NotCoordinator, $"The coordinator could not be reached: {failure.Message.Split('\n')[0]}");
        }
    }
}
