namespace Aspire.Hosting.ApplicationModel;

/// <summary>A StreamCoord silo that the <c>streamcoord</c> tool runs on the app host's machine.</summary>
public sealed class StreamCoordToolResource(string name, string command, string workingDirectory)
    : ExecutableResource(name, command, workingDirectory),
        IStreamCoordResource
{
    /// <inheritdoc/>
    public ReferenceExpression ConnectionStringExpression => this.AddressOf(SiloEndpoints.Kafka);
}
