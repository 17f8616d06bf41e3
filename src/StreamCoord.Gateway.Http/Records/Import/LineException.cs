namespace StreamCoord.Gateway.Http.Records;

/// <summary>The current line is not a valid record. The import stops at that line.</summary>
internal sealed class LineException(GatewayError error) : Exception(error.Detail)
{
    public GatewayError Error { get; } = error;
}
