using System.Diagnostics.CodeAnalysis;

namespace StreamCoord.Gateway.Http;

/// <summary>Fails a request but leaves the connection usable. <see cref="ErrorMiddleware"/> writes the response.</summary>
internal sealed class RequestException(GatewayError error) : Exception(error.Detail)
{
    public GatewayError Error { get; } = error;

    [DoesNotReturn]
    public static void Throw(GatewayError error) => throw new RequestException(error);

    /// <summary>Throws unless a grain reported success.</summary>
    public static void ThrowIfFailed(ErrorCode code, string? message)
    {
        if (code != ErrorCode.None)
        {
            Throw(GatewayErrors.Of(code, message));
        }
    }
}
