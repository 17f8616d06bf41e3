using StreamCoord.ZNodes;

namespace StreamCoord.Client.Coordination;

/// <summary>Classifies znode errors for retries. Stateless.</summary>
internal static class ZNodeErrors
{
    public const int FirstBackoffMs = 20;
    public const int BackoffMsMax = 500;

    /// <summary>Creates the backoff for retries.</summary>
    public static Backoff Backoff() => new(FirstBackoffMs, BackoffMsMax);

    /// <summary>Whether retrying an idempotent request may succeed.</summary>
    public static bool Passes(ZNodeError error) => IsUnknown(error) || WasNotCarriedOut(error);

    /// <summary>Whether the outcome of the request is unknown.</summary>
    public static bool IsUnknown(ZNodeError error) =>
        error is ZNodeError.ConnectionLoss or ZNodeError.OperationTimeout or ZNodeError.SessionMoved;

    /// <summary>Whether the request was not executed, so that a retry is always safe.</summary>
    public static bool WasNotCarriedOut(ZNodeError error) => error is ZNodeError.RequestTimeout or ZNodeError.ThrottledOp;
}
