using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace StreamCoord.Simulator.Networks;

/// <summary>Opens a silo's connections for pushes. Their bytes arrive in order, unless a fault closes the connection.</summary>
internal sealed class PushLinks(Cluster cluster, SimulatedSilo silo) : IPushConnections
{
    private static readonly Serializer Serializer = PooledPushCodec
        .Register(
            new ServiceCollection().AddSerializer(types =>
                types.AddAssembly(typeof(ReplicaPush).Assembly).AddAssembly(typeof(Push).Assembly)
            )
        )
        .BuildServiceProvider()
        .GetRequiredService<Serializer>();

    public Guid Key { get; } = cluster.World.NewGuid();

    public Task<FrameChannel> ConnectAsync(SiloAddress address, Guid key)
    {
        SimulatedSilo other = cluster.Find(address);
        return cluster.Network.CallAsync(silo.Process, other.Process, timeoutMs: 5_000, () =>
        {
            var there = new Wire(cluster.Network, silo.Process, other.Process);
            var back = new Wire(cluster.Network, other.Process, silo.Process);
            PushLink.ServeAsync(Open(input: there, output: back), other.Replicas.PushAsync).Ignore();
            return Task.FromResult(Open(input: back, output: there));
        });
    }

    private static FrameChannel Open(Wire input, Wire output)
    {
        output.Reset = Abort;
        return new FrameChannel(input.Received, output, Abort, Serializer);

        void Abort()
        {
            input.End();
            output.SendEnd();
        }
    }
}
