using Orleans.Configuration;
using Orleans.TestingHost;

namespace StreamCoord.TestSupport.InProcess;

/// <summary>Starts Orleans' test clusters without two costs that a test does not need.</summary>
internal static class OrleansCluster
{
    /// <summary>Starts the silos that the builder describes.</summary>
    public static async Task<InProcessTestCluster> DeployAsync(this InProcessTestClusterBuilder builder)
    {
        builder.Options.ConfigureFileLogging = false;
        // By default, each silo allocates a table for a million grains.
        builder.ConfigureSilo((_, silo) => silo.Configure<GrainDirectoryOptions>(directory => directory.CacheSize = 4_096));
        builder.PortAllocator.Dispose();
        var cluster = new InProcessTestCluster(builder.Options, new PortNumbers());
        await cluster.DeployAsync();
        return cluster;
    }

    // The silos connect in memory, so a port is only a name. Orleans' allocator would read all the machine's sockets for each.
    private sealed class PortNumbers : ITestClusterPortAllocator
    {
        private static int _taken;

        public (int, int) AllocateConsecutivePortPairs(int numPorts)
        {
            int first = 1 + Interlocked.Add(ref _taken, 2 * numPorts) - (2 * numPorts);
            return (first, first + numPorts);
        }

        public void Dispose() { }
    }
}
