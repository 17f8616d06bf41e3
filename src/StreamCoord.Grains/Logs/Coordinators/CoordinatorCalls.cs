using StreamCoord.Groups;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Coordinators;

/// <summary>Calls a coordinator, which may be on another silo. Stateless.</summary>
internal static class CoordinatorCalls
{
    /// <summary>
    /// Runs a call. An unreachable silo is reported as NOT_COORDINATOR, so that the client looks up the coordinator again.
    /// </summary>
    public static async Task<T> RunAsync<T>(Func<Task<T>> call, Func<ErrorCode, string, T> refuse, IGrainBase? forwarder = null)
    {
        try
        {
            T reply = await call();
            if (
                reply
                is ProducerReply { Error: ErrorCode.PolicyViolation }
                    or JoinGroupReply { Error: ErrorCode.PolicyViolation }
                    or OffsetsReply { Error: ErrorCode.PolicyViolation }
                    or ConsumerHeartbeatReply { Error: ErrorCode.PolicyViolation }
                    or StreamsHeartbeatReply { Error: ErrorCode.PolicyViolation }
            )
            {
                // An id that is refused at a limit must leave no grain behind.
                forwarder?.DeactivateOnIdle();
            }
            return reply;
        }
        catch (Exception failure) when (failure is OrleansException or TimeoutException)
        {
            // Orleans puts the stack trace of a failed connection into its message.
            return refuse(ErrorCode.NotCoordinator, $"The coordinator could not be reached: {failure.Message.Split('\n')[0]}");
        }
    }
}
