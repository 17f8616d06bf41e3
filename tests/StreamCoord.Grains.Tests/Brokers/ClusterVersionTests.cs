using System.Collections.Immutable;
using System.Net;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Tests.Groups;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Groups;
using StreamCoord.Replication;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Brokers;

public sealed class ClusterVersionTests
{
    // What a silo of the previous release reads at its start.
    private const string InUse = "/streamcoord/capabilities/in-use";

    // An older silo would ignore a new setting. So storing one must call ClusterVersion.RequireAsync, before these numbers are raised.
    [Fact]
    public void TheStoredSettings_AreThoseThatTheOldestVersionKnows() =>
        Assert.Equal((51, 30), (TopicConfigs.All.Count, new GroupConfigs(new()).All.Count));

    [Fact]
    public async Task TheVersion_RisesAtTheFirstUse_AndOnlyIfNoSiloIsOlder()
    {
        await using TreeSilo silo = await StartAsync();
        ClusterVersion version = silo.Services.GetRequiredService<ClusterVersion>();
        string own = $"{ClusterVersion.Root}/{silo.Services.GetRequiredService<ClusterIdentity>().NodeId}";
        Assert.Equal(
            ("1", "2", "streamcoord-full-queues"),
            (await ReadAsync(ClusterVersion.Root), await ReadAsync(own), await ListAsync())
        );

        await WriteAsync(silo, own, 1);
        OperationRefusedException refusal = await Assert.ThrowsAsync<OperationRefusedException>(() => version.RequireAsync(2, "It"));
        Assert.Equal((ErrorCode.UnsupportedVersion, "1"), (refusal.Error, await ReadAsync(ClusterVersion.Root)));

        await WriteAsync(silo, own, 2);
        await version.RequireAsync(2, "It");
        Assert.Equal(("2", "streamcoord-full-queues streamcoord-version-2"), (await ReadAsync(ClusterVersion.Root), await ListAsync()));

        async Task<string> ReadAsync(string path) =>
            Encoding.UTF8.GetString((await silo.MustAsync(new GetDataOperation(path), ZNodeCaller.Service)).Data!.Value.Span);

        async Task<string> ListAsync() =>
            string.Join(
                ' ',
                (await silo.MustAsync(new GetChildrenOperation(InUse), ZNodeCaller.Service)).Names!.Order(StringComparer.Ordinal)
            );
    }

    [Fact]
    public async Task ASilo_DoesNotStart_InAClusterOfANewerVersion()
    {
        await using TreeSilo silo = await StartAsync();
        await WriteAsync(silo, ClusterVersion.Root, ClusterVersion.Newest + 1);

        await silo.RestartAsync();

        WrongVersionException refusal = await Assert.ThrowsAsync<WrongVersionException>(() =>
            silo.Services.GetRequiredService<MetadataStart>().Done
        );
        Assert.Contains($"version {ClusterVersion.Newest + 1}", refusal.Message, StringComparison.Ordinal);
        await WriteAsync(silo, ClusterVersion.Root, ClusterVersion.Newest);
        await silo.RestartAsync();
        await silo.CreateTopicAsync("t");
    }

    [Theory]
    [InlineData("streamcoord-undo", true)]
    [InlineData("streamcoord-full-queues", false)]
    [InlineData(ClusterVersion.Property, false)]
    public async Task ASilo_DoesNotStart_BesideOneFromBeforeTheLastRelease(string announced, bool isTooOld)
    {
        await using TreeSilo silo = await StartAsync();
        var neighbour = new Neighbour(silo.Services, announced);
        var version = ActivatorUtilities.CreateInstance<ClusterVersion>(silo.Services, neighbour, neighbour);

        Exception? refusal = await Record.ExceptionAsync(version.JoinAsync);

        Assert.Equal(isTooOld ? typeof(WrongVersionException) : null, refusal?.GetType());
        Assert.Equal(isTooOld ? ["silo-too-old 77"] : [], version.Problems.Select(problem => $"{problem.Kind.Name} {problem.Subject}"));
    }

    private static async Task<TreeSilo> StartAsync()
    {
        TreeSilo silo = await GroupSilo.StartAsync();
        await silo.Services.GetRequiredService<MetadataStart>().Done;
        return silo;
    }

    private static Task<ZNodeReply> WriteAsync(TreeSilo silo, string path, int version) =>
        silo.MustAsync(new SetDataOperation(path, Encoding.UTF8.GetBytes($"{version}")), ZNodeCaller.Service);

    /// <summary>Shows a silo one more node, whose manifest has a single property.</summary>
    private sealed class Neighbour(IServiceProvider silo, string announced) : IClusterNodes, IClusterManifestProvider
    {
        private static readonly SiloAddress Address = SiloAddress.New(IPAddress.Loopback, 1, 1);

        public event Action? Changed
        {
            add { }
            remove { }
        }

        public NodeId Self => silo.GetRequiredService<IClusterNodes>().Self;

        public IReadOnlySet<ReplicaId> Alive { get; } = new HashSet<ReplicaId> { new(new NodeId(77), default) };

        public bool IsSettled => true;

        public GrainManifest LocalGrainManifest => silo.GetRequiredService<IClusterManifestProvider>().LocalGrainManifest;

        public ClusterManifest Current
        {
            get
            {
                var properties = new GrainProperties(
                    ImmutableDictionary.Create<string, string>(StringComparer.Ordinal).Add(announced, "2")
                );
                var manifest = new GrainManifest(
                    LocalGrainManifest.Grains.SetItem(NodeConfigsGrain.Type, properties),
                    LocalGrainManifest.Interfaces
                );
                return new(MajorMinorVersion.Zero, ImmutableDictionary<SiloAddress, GrainManifest>.Empty.Add(Address, manifest));
            }
        }

        public IAsyncEnumerable<ClusterManifest> Updates => AsyncEnumerable.Empty<ClusterManifest>();

        public SiloAddress? Find(NodeId node) => Address;
    }
}
