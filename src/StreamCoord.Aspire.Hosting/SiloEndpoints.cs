namespace Aspire.Hosting.ApplicationModel;

/// <summary>The names and addresses of a silo's endpoints.</summary>
internal static class SiloEndpoints
{
    public const string Kafka = "kafka";
    public const string InternalKafka = "internal";
    public const string ZooKeeper = "zookeeper";
    public const string Http = "http";
    public const string Gateway = "gateway";

    /// <summary>The host and port as seen by the resource that receives the value.</summary>
    public static ReferenceExpression AddressOf(this IStreamCoordResource silo, string name) =>
        ReferenceExpression.Create($"{new EndpointReference(silo, name).Property(EndpointProperty.HostAndPort)}");

    /// <summary>The host and port as seen from the app host's machine.</summary>
    public static ReferenceExpression HostAddressOf(this IStreamCoordResource silo, string name) =>
        ReferenceExpression.Create(
            $"{new EndpointReference(silo, name, KnownNetworkIdentifiers.LocalhostNetwork).Property(EndpointProperty.HostAndPort)}"
        );

    /// <summary>The address and port that the silo listens on.</summary>
    public static ReferenceExpression BindingOf(this IStreamCoordResource silo, string name)
    {
        string address = silo is ContainerResource ? "0.0.0.0" : "127.0.0.1";
        return ReferenceExpression.Create($"{address}:{new EndpointReference(silo, name).Property(EndpointProperty.TargetPort)}");
    }
}
