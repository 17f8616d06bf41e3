namespace Aspire.Hosting.ApplicationModel;

/// <summary>A StreamCoord silo in a container.</summary>
public sealed class StreamCoordResource(string name) : ContainerResource(name), IStreamCoordResource
{
    /// <inheritdoc/>
    public ReferenceExpression ConnectionStringExpression =>
        IsPublished ? this.AddressOf(SiloEndpoints.InternalKafka) : ReferenceExpression.Create($"{new BootstrapServers(this)}");

    /// <summary>Publishers translate only Aspire's own expressions, and all published clients are containers.</summary>
    internal bool IsPublished { get; init; }

    /// <summary>Kafka clients reconnect to the address that a listener advertises, so each network needs its own listener.</summary>
    private sealed class BootstrapServers(StreamCoordResource silo) : IValueProvider, IManifestExpressionProvider, IValueWithReferences
    {
        public string ValueExpression => silo.AddressOf(SiloEndpoints.InternalKafka).ValueExpression;

        public IEnumerable<object> References => [silo];

        public ValueTask<string?> GetValueAsync(CancellationToken cancellationToken = default) =>
            GetValueAsync(new ValueProviderContext(), cancellationToken);

        public ValueTask<string?> GetValueAsync(ValueProviderContext context, CancellationToken cancellationToken = default)
        {
            bool isContainer = context.Network is { } network
                ? network != KnownNetworkIdentifiers.LocalhostNetwork
                : context.Caller?.IsContainer() == true;
            return silo.AddressOf(isContainer ? SiloEndpoints.InternalKafka : SiloEndpoints.Kafka)
                .GetValueAsync(context, cancellationToken);
        }
    }
}
