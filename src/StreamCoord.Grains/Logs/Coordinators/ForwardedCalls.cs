using StreamCoord.Groups;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Coordinators;

/// <summary>The calls of one grain that only forwards to a coordinator. An id that is refused at a limit leaves no grain.</summary>
internal sealed class ForwardedCalls(IGrainBase grain)
{
    // Used in the grain's turns. A deactivation would make new calls wait for these, and a join can last minutes.
    private int _pendingCount;

    public async Task<T> RunAsync<T>(Func<Task<T>> call, Func<ErrorCode, string, T> refuse)
    {
        _pendingCount++;
        try
        {
            T reply = await call();
            if (_pendingCount == 1 && IsOverLimit(reply))
            {
                grain.DeactivateOnIdle();
            }
            return reply;
        }
        catch (Exception failure) when (CoordinatorCalls.Explain(failure) is { } message)
        {
            return refuse(ErrorCode.NotCoordinator, message);
        }
        finally
        {
            _pendingCount--;
        }
    }

    private static bool IsOverLimit<T>(T reply) =>
        reply
            is ProducerReply { Error: ErrorCode.PolicyViolation }
                or JoinGroupReply { Error: ErrorCode.PolicyViolation }
                or OffsetsReply { Error: ErrorCode.PolicyViolation }
                or ConsumerHeartbeatReply { Error: ErrorCode.PolicyViolation }
                or StreamsHeartbeatReply { Error: ErrorCode.PolicyViolation };
}
