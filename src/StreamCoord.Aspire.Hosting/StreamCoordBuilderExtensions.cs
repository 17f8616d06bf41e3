using System.Reflection;
using Aspire.Hosting.ApplicationModel;
using static Aspire.Hosting.ApplicationModel.SiloEndpoints;

namespace Aspire.Hosting;

/// <summary>Adds StreamCoord to an app host.</summary>
public static class StreamCoordBuilderExtensions
{
    private const string DataPath = "/data";

    private static readonly string ImageTag = typeof(StreamCoordResource)
        .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
        .InformationalVersion.Split('+')[0];

    /// <summary>Adds a silo that runs in the <c>streamcoord</c> image of this package's version.</summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="port">The Kafka port on the host; by default, a free one.</param>
    public static IResourceBuilder<StreamCoordResource> AddStreamCoord(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        int? port = null
    )
    {
        var silo = new StreamCoordResource(name) { IsPublished = builder.ExecutionContext.IsPublishMode };
        return builder
            .AddResource(silo)
            .WithImage("streamcoord", ImageTag)
            .WithEndpoint(name: Kafka, port: port, targetPort: 9092)
            .WithEndpoint(name: InternalKafka, targetPort: 9093)
            .WithEndpoint(name: ZooKeeper, targetPort: 2181)
            .WithEndpoint(name: Gateway, targetPort: 30000)
            .WithHttpEndpoint(name: Http, targetPort: 8080)
            .WithSetting("DataDirectory", DataPath)
            // The silo listens on all addresses of its container, but Aspire offers the ports only to the app's own resources.
            .WithSetting("Security:Enabled", "unchanged")
            .WithSetting("Kafka:ListenerSecurityProtocolMap", "INTERNAL:PLAINTEXT")
            .WithExpression("Kafka:Listeners", $"PLAINTEXT://{silo.BindingOf(Kafka)},INTERNAL://{silo.BindingOf(InternalKafka)}")
            .WithExpression(
                "Kafka:AdvertisedListeners",
                $"PLAINTEXT://{silo.HostAddressOf(Kafka)},INTERNAL://{silo.AddressOf(InternalKafka)}"
            )
            .WithSiloDefaults();
    }

    /// <summary>Adds a silo that runs as the installed tool, without a container. It serves local programs, and is not published.</summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="dataDirectory">The data directory, absolute or relative to the app host's directory.</param>
    /// <param name="port">The Kafka port; by default, a free one.</param>
    public static IResourceBuilder<StreamCoordToolResource> AddStreamCoordTool(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        string dataDirectory,
        int? port = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(dataDirectory);
        var silo = new StreamCoordToolResource(name, "streamcoord", builder.AppHostDirectory);
        return builder
            .AddResource(silo)
            .WithArgs("start")
            .WithEndpoint(name: Kafka, port: port)
            .WithEndpoint(name: ZooKeeper)
            .WithEndpoint(name: Gateway)
            .WithHttpEndpoint(name: Http)
            .WithSetting("DataDirectory", Path.GetFullPath(dataDirectory, builder.AppHostDirectory))
            .WithExpression("Kafka:Endpoint", $"{silo.BindingOf(Kafka)}")
            .WithExpression("Kafka:AdvertisedEndpoint", $"{silo.HostAddressOf(Kafka)}")
            .WithSiloDefaults()
            .ExcludeFromManifest();
    }

    /// <summary>Keeps the data in a volume. By default, the volume is named after the app host and the resource.</summary>
    public static IResourceBuilder<StreamCoordResource> WithDataVolume(
        this IResourceBuilder<StreamCoordResource> builder,
        string? name = null
    ) => builder.WithVolume(name ?? VolumeNameGenerator.Generate(builder, "data"), DataPath);

    /// <summary>Keeps the data in a directory of the host. The image's user must be able to write to it.</summary>
    public static IResourceBuilder<StreamCoordResource> WithDataBindMount(
        this IResourceBuilder<StreamCoordResource> builder,
        string source
    ) => builder.WithBindMount(source, DataPath);

    /// <summary>Sets a silo option by its key without the <c>StreamCoord:</c> prefix, such as <c>Topics:DefaultPartitions</c>.</summary>
    public static IResourceBuilder<T> WithSetting<T>(this IResourceBuilder<T> builder, string key, string value)
        where T : IStreamCoordResource => builder.WithEnvironment(VariableOf(key), value);

    private static IResourceBuilder<T> WithSiloDefaults<T>(this IResourceBuilder<T> builder)
        where T : IStreamCoordResource =>
        builder
            .WithExpression("ZooKeeper:Endpoint", $"{builder.Resource.BindingOf(ZooKeeper)}")
            .WithEnvironment(VariableOf("Console:Enabled"), "true")
            .WithExpression("Http:Endpoint", $"{builder.Resource.BindingOf(Http)}")
            .WithExpression("Http:AdvertisedEndpoint", $"{builder.Resource.HostAddressOf(Http)}")
            .WithExpression("Orleans:GatewayEndpoint", $"{builder.Resource.BindingOf(Gateway)}")
            .WithSetting("Orleans:SiloEndpoint", "127.0.0.1:0")
            .WithHttpHealthCheck("/health/ready", endpointName: Http)
            .WithUrlForEndpoint(Http, url => url.DisplayText = "Console");

    private static IResourceBuilder<T> WithExpression<T>(
        this IResourceBuilder<T> builder,
        string key,
        in ReferenceExpression.ExpressionInterpolatedStringHandler value
    )
        where T : IStreamCoordResource => builder.WithEnvironment(VariableOf(key), ReferenceExpression.Create(value));

    private static string VariableOf(string key) => $"StreamCoord__{key.Replace(":", "__", StringComparison.Ordinal)}";
}
