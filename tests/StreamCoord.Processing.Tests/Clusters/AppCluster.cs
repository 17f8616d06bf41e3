using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;
using StreamCoord.Client;
using StreamCoord.TestSupport.InProcess;

namespace StreamCoord.Processing.Tests.Clusters;

/// <summary>Silos of an app in this process, which reach StreamCoord through its gateway.</summary>
internal static class AppCluster
{
    /// <summary>Starts silos that all have the same applications.</summary>
    public static async Task<InProcessTestCluster> StartAsync(string gateway, string clusterId, int silos, Action<IServiceCollection> add)
    {
        var builder = new InProcessTestClusterBuilder((short)silos);
        builder.Options.InitializeClientOnDeploy = false;
        builder.ConfigureSilo(
            (_, silo) =>
            {
                silo.Services.AddStreamCoordClient(options =>
                    (options.Gateways, options.ClusterId, options.AttemptTimeoutMs) = ([gateway], clusterId, 1_000)
                );
                add(silo.Services);
            }
        );
        return await builder.DeployAsync();
    }

    /// <summary>The first silo's client for querying applications.</summary>
    public static ProcessingClient Processing(this InProcessTestCluster cluster) =>
        cluster.GetSiloServiceProvider().GetRequiredService<ProcessingClient>();
}
