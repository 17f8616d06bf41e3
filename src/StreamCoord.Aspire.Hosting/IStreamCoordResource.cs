namespace Aspire.Hosting.ApplicationModel;

/// <summary>
/// One StreamCoord silo. Its connection string is Kafka's <c>bootstrap.servers</c>. Its connection properties are <c>Gateway</c>,
/// <c>ZooKeeper</c> and <c>Uri</c>. A secure silo adds <c>CaPath</c>, <c>Username</c> and <c>Password</c>.
/// </summary>
public interface IStreamCoordResource : IResourceWithConnectionString, IResourceWithEndpoints, IResourceWithEnvironment
{
    /// <inheritdoc/>
    IEnumerable<KeyValuePair<string, ReferenceExpression>> IResourceWithConnectionString.GetConnectionProperties() =>
        [
            new("Gateway", this.AddressOf(SiloEndpoints.Gateway)),
            new("ZooKeeper", this.AddressOf(SiloEndpoints.ZooKeeper)),
            new("Uri", ReferenceExpression.Create($"{new EndpointReference(this, SiloEndpoints.Http)}")),
            .. Annotations.OfType<SecretsAnnotation>().SelectMany(secrets => secrets.ConnectionProperties),
        ];
}
