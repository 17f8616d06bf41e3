using Microsoft.Extensions.Configuration;
using Orleans.TestingHost;
using StreamCoord.Server;

namespace StreamCoord.Testing;

/// <summary>Adds StreamCoord to the test clusters of <c>Microsoft.Orleans.TestingHost</c>.</summary>
public static class TestClusterHosting
{
    private const string NodesKey = "StreamCoordTestNodes";

    /// <summary>
    /// Runs StreamCoord in each silo, with free ports and a temporary directory. Three silos replicate everything, so a test can kill one.
    /// The deployment ends when StreamCoord is ready. A restarted silo finds its data again, and disposing the cluster deletes it.
    /// </summary>
    /// <param name="builder">The builder of one cluster.</param>
    /// <param name="configure">Sets further options of each silo.</param>
    [System.Diagnostics.CodeAnalysis.SuppressMessage("ApiDesign", "RS0026", Justification = "The builders have nothing in common.")]
    public static InProcessTestClusterBuilder AddStreamCoord(
        this InProcessTestClusterBuilder builder,
        Action<StreamCoordSiloOptions>? configure = null
    )
    {
        var nodes = new TestNodes(() => builder.Options.InitialSilosCount, configure);
        builder.ConfigureSilo((options, silo) => nodes.AddTo(silo, options.SiloName));
        return builder.ConfigureClientHost(client => nodes.AddToClient(client.Services));
    }

    /// <inheritdoc cref="AddStreamCoord(InProcessTestClusterBuilder, Action{StreamCoordSiloOptions})"/>
    [System.Diagnostics.CodeAnalysis.SuppressMessage("ApiDesign", "RS0026", Justification = "The builders have nothing in common.")]
    public static TestClusterBuilder AddStreamCoord(this TestClusterBuilder builder, Action<StreamCoordSiloOptions>? configure = null)
    {
        // This builder passes only types and text to its hosts, so they look the object up by a name.
        string name = builder.Properties[NodesKey] = $"{NodesKey}.{Guid.NewGuid()}";
        AppDomain.CurrentDomain.SetData(name, new TestNodes(() => builder.Options.InitialSilosCount, configure));
        return builder.AddSiloBuilderConfigurator<Configurator>().AddClientBuilderConfigurator<Configurator>();
    }

    private static TestNodes Find(IConfiguration host) =>
        AppDomain.CurrentDomain.GetData(host[NodesKey]!) as TestNodes
        ?? throw new NotSupportedException("AddStreamCoord needs silos that run inside the test's process.");

    private sealed class Configurator : ISiloConfigurator, IClientBuilderConfigurator
    {
        public void Configure(ISiloBuilder siloBuilder) =>
            Find(siloBuilder.Configuration).AddTo(siloBuilder, siloBuilder.Configuration["Orleans:Name"]!);

        public void Configure(IConfiguration configuration, IClientBuilder clientBuilder) =>
            Find(configuration).AddToClient(clientBuilder.Services);
    }
}
