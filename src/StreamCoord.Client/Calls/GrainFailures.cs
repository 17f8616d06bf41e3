namespace StreamCoord.Client.Calls;

/// <summary>
/// Identifies transient grain call failures, caused by a silo that is stopping, down or unresponsive. The outcome of such a call is
/// unknown. Stateless.
/// </summary>
internal static class GrainFailures
{
    /// <summary>Whether a retry may succeed: the call was rejected or timed out, or the silo was unreachable.</summary>
    public static bool IsTransient(Exception failure) => failure.IsUnavailable() || failure is IOException;
}
