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
        catch (Exception failure) when (Explain(failure) is { } message)
        {
            return refuse(ErrorCode.NotCoordinator, message);
        }
    }

    /// <summary>Returns null unless the silo is unreachable. Omits the stack trace that Orleans puts into its message.</summary>
    public static string? Explain(Exception failure) =>
        failure.IsUnavailable() ? $"The coordinator could not be reached: {failure.Brief().Split('\n')[0]}" : null;
}
