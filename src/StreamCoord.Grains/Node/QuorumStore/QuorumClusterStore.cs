using System.Globalization;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Hosting;
using Orleans.Serialization;
using Orleans.Storage;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Recovery;
using StreamCoord.Grains.Storage;
using StreamCoord.Quorum;
using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.State;
using StreamCoord.Replication;

namespace StreamCoord.Grains.QuorumStore;

/// <summary>The cluster's state on the silos' own disks. The caller owns the member.</summary>
internal sealed class QuorumClusterStore(QuorumMember quorum) : IClusterStore
{
    private const string Directories = "directories";
    private const string Secrets = "secrets";
    private const string LoginKey = "login";

    public QuorumMember Member => quorum;

    /// <summary>How many voters the cluster keeps, if it has that many silos.</summary>
    public int VotersMin { get; init; } = 3;

    /// <summary>The nodes that vote or are about to, according to the local copy.</summary>
    public IEnumerable<NodeId> Voters =>
        quorum.Committed.Members.Where(member => member.Role != MemberRole.Observer).Select(member => new NodeId(member.Node));

    public string Name => "quorum";

    public bool IsShared => true;

    public bool MayHaveForked => quorum.HasSkippedTerms;

    public ILeadershipTable Leadership { get; } = new QuorumLeadershipTable(quorum);

    public IRecoveryTable Recovery { get; } = new QuorumRecoveryTable(quorum);

    public IFinalLogTable FinalLogs { get; } = new QuorumFinalLogTable(quorum);

    public QuorumMembershipTable Membership { get; } = new(quorum);

    public static Write Register(ReplicaId replica) => new(Directories, replica.Node.ToString(), replica.Incarnation.ToString());

    public static IReadOnlyList<ReplicaId> DirectoriesIn(StoreState state) =>
        [
            .. state
                .RowsOf(Directories)
                .Select(pair => new ReplicaId(new NodeId(int.Parse(pair.Key, CultureInfo.InvariantCulture)), Parse(pair.Value)))
                .OrderBy(replica => replica.Node.Value),
        ];

    // Only silos of this cluster are members, so the cluster id needs no check.
    public Task<Incarnation?> EnterAsync(string clusterId, ReplicaId replica) =>
        quorum.UpdateAsync(
            (state, writes) =>
            {
                Incarnation? registered = state.Find(Directories, replica.Node.ToString()) is { } row ? Parse(row) : null;
                if (registered == replica.Incarnation)
                {
                    return null;
                }
                writes.Add(Register(replica));
                return registered;
            }
        );

    public async Task<IReadOnlyList<ReplicaId>> ListDirectoriesAsync() => DirectoriesIn(await quorum.ReadAsync());

    public async Task<byte[]> AgreeOnLoginSecretAsync()
    {
        string proposed = Convert.ToBase64String(RandomNumberGenerator.GetBytes(LoginSecret.SizeBytes));
        await quorum.WriteAsync(state => state.Find(Secrets, LoginKey) is null ? [new Write(Secrets, LoginKey, proposed)] : []);
        return Convert.FromBase64String(quorum.Committed.State.Find(Secrets, LoginKey)!.Value);
    }

    public async Task<IReadOnlyList<StoredGrain>> ListGrainsAsync() => [.. QuorumGrainStorage.All(await quorum.ReadAsync())];

    public void AddProviders(ISiloBuilder silo)
    {
        silo.Services.AddSingleton<IMembershipTable>(Membership);
        silo.Services.AddGrainStorage(StorageHosting.Subscriptions, (services, _) =>
            new QuorumGrainStorage(quorum, new OrleansGrainStorageSerializer(services.GetRequiredService<Serializer>()))
        );
    }

    private static Incarnation Parse(Row row) => new(Guid.ParseExact(row.Value, "n"));
}
