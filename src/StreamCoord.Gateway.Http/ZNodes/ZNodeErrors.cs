using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Maps znode errors to HTTP statuses. The <c>code</c> is ZooKeeper's error name.</summary>
internal static class ZNodeErrors
{
    /// <summary>Returns the response for a znode error.</summary>
    public static GatewayError Of(ZNodeError error, string? message)
    {
        string detail = message ?? $"The request failed with {error}.";
        int status = StatusOf(error);
        return new GatewayError(status, error.ToString(), status, IsOutcomeUnknown(error) ? WithAdvice(detail) : detail)
        {
            // An unknown outcome is not retriable: the client must check the state before it resends.
            IsRetriable = error is ZNodeError.RequestTimeout or ZNodeError.ThrottledOp or ZNodeError.NotReadOnly,
        };
    }

    /// <summary>An invalid path, parameter or body: 400.</summary>
    public static GatewayError BadArguments(string detail) => Of(ZNodeError.BadArguments, detail);

    /// <summary>A change that needs a login: 401.</summary>
    public static GatewayError Unauthenticated(string detail) =>
        Of(ZNodeError.NoAuth, detail) with
        {
            Status = StatusCodes.Status401Unauthorized,
        };

    /// <summary>More bytes or operations than a limit allows: 413.</summary>
    public static GatewayError TooLarge(string detail) =>
        new(StatusCodes.Status413PayloadTooLarge, nameof(ZNodeError.BadArguments), StatusCodes.Status413PayloadTooLarge, detail);

    /// <summary>A read that this silo cannot serve yet. Safe to retry: 503.</summary>
    public static GatewayError NotYet(string detail) =>
        new(StatusCodes.Status503ServiceUnavailable, nameof(ZNodeError.OperationTimeout), StatusCodes.Status503ServiceUnavailable, detail);

    /// <summary>Throws unless the tree reports success.</summary>
    public static void ThrowIfFailed(ZNodeReply reply)
    {
        if (!reply.IsOk)
        {
            RequestException.Throw(Of(reply.Error, reply.Message));
        }
    }

    /// <summary>
    /// Returns an error's HTTP status. An expired session is 410, not 404: it is permanent and must differ from a missing znode. An
    /// exceeded quota is 403, not 507: it is a policy rather than a lack of space, so retrying does not help.
    /// </summary>
    public static int StatusOf(ZNodeError error) =>
        error switch
        {
            ZNodeError.BadArguments or ZNodeError.MarshallingError or ZNodeError.InvalidAcl => StatusCodes.Status400BadRequest,
            ZNodeError.AuthFailed => StatusCodes.Status401Unauthorized,
            ZNodeError.NoAuth or ZNodeError.QuotaExceeded or ZNodeError.ReconfigDisabled => StatusCodes.Status403Forbidden,
            ZNodeError.NoNode or ZNodeError.NoWatcher => StatusCodes.Status404NotFound,
            ZNodeError.NodeExists or ZNodeError.NotEmpty or ZNodeError.NoChildrenForEphemerals or ZNodeError.SessionMoved =>
                StatusCodes.Status409Conflict,
            ZNodeError.SessionExpired => StatusCodes.Status410Gone,
            ZNodeError.BadVersion => StatusCodes.Status412PreconditionFailed,
            ZNodeError.Unimplemented => StatusCodes.Status501NotImplemented,
            ZNodeError.ConnectionLoss
            or ZNodeError.OperationTimeout
            or ZNodeError.RequestTimeout
            or ZNodeError.ThrottledOp
            or ZNodeError.NotReadOnly => StatusCodes.Status503ServiceUnavailable,
            _ => StatusCodes.Status500InternalServerError,
        };

    private static bool IsOutcomeUnknown(ZNodeError error) => error is ZNodeError.ConnectionLoss or ZNodeError.OperationTimeout;

    private static string WithAdvice(string detail) =>
        $"{detail} The outcome is not known: the change may or may not have been applied. Read the affected znodes before you retry.";
}
