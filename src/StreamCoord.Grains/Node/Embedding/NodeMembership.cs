using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Orleans.Metadata;
using Orleans.Runtime.Services;

namespace StreamCoord.Grains.Embedding;

/// <summary>
/// The membership that an embedded node sees: the app's active silos that run a node, named by node id. A node can stop while its silo
/// stays active, so the silos are polled. Used by one caller at a time.
/// </summary>
internal sealed class NodeMembership(
    IServiceProvider services,
    IClusterMembershipService app,
    IClusterManifestProvider manifests,
    ILocalSiloDetails self,
    EmbeddedNode node
) : GrainServiceClient<INodeClaimService>(services), IClusterMembershipService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(1);

    // The last claim of each active silo. A silo that does not respond keeps it until the app's membership declares the silo dead.
    private readonly ConcurrentDictionary<SiloAddress, NodeClaim> _claims = new();

    /// <inheritdoc/>
    public ClusterMembershipSnapshot CurrentSnapshot =>
        new(
            _claims
                .Where(silo => silo.Value.IsRunning)
                .OrderByDescending(silo => silo.Key.Generation)
                .DistinctBy(silo => silo.Value.Node)
                .ToImmutableDictionary(
                    silo => silo.Key,
                    silo => new ClusterMember(silo.Key, SiloStatus.Active, silo.Value.Node.ToString())
                ),
            app.CurrentSnapshot.Version
        );

    /// <inheritdoc/>
    public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates => FollowAsync();

    /// <summary>Publishes this silo's claim and checks all others. Returns the silo that it conflicts with, or null.</summary>
    /// <remarks>Each silo publishes before it reads, so at least one of two concurrent silos sees the other.</remarks>
    public async Task<SiloAddress?> ClaimAsync(NodeClaim claim, CancellationToken cancellationToken)
    {
        node.Claim = claim;
        await app.Refresh(cancellationToken: cancellationToken);
        while (true)
        {
            if (await TryPollAsync())
            {
                var rivals = _claims.Where(silo => !silo.Key.Equals(self.SiloAddress) && claim.ConflictsWith(silo.Value)).ToList();
                // A newer rival that is not running yet will either withdraw or start, so wait for it.
                SiloAddress? winner = rivals.Find(silo => silo.Value.IsRunning || silo.Key.CompareTo(self.SiloAddress) < 0).Key;
                if (winner is not null || rivals.Count == 0)
                {
                    return winner;
                }
            }
            await Task.Delay(PollInterval, TimeProvider.System, cancellationToken);
        }
    }

    /// <inheritdoc/>
    public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default) =>
        app.Refresh(minimumVersion, cancellationToken);

    /// <summary>Returns false: a node never removes a silo from the app's cluster.</summary>
    public Task<bool> TryKill(SiloAddress siloAddress) => Task.FromResult(false);

    private async IAsyncEnumerable<ClusterMembershipSnapshot> FollowAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        HashSet<SiloAddress>? known = null;
        while (true)
        {
            await TryPollAsync();
            ClusterMembershipSnapshot snapshot = CurrentSnapshot;
            if (known?.SetEquals(snapshot.Members.Keys) != true)
            {
                known = [.. snapshot.Members.Keys];
                yield return snapshot;
            }
            await Task.Delay(PollInterval, TimeProvider.System, cancellationToken);
        }
    }

    private async Task<bool> TryPollAsync()
    {
        SiloAddress[] active =
        [
            .. app.CurrentSnapshot.Members.Where(silo => silo.Value.Status == SiloStatus.Active).Select(silo => silo.Key),
        ];
        foreach (SiloAddress gone in _claims.Keys.Except(active))
        {
            _claims.TryRemove(gone, out _);
        }
        return (await Task.WhenAll(active.Select(TryPollAsync))).All(hasResponded => hasResponded);
    }

    private async Task<bool> TryPollAsync(SiloAddress silo)
    {
        if (!manifests.Current.Silos.TryGetValue(silo, out GrainManifest? manifest))
        {
            return false;
        }
        try
        {
            if (HostMark.IsIn(manifest) && await GetGrainService(silo).Read().WaitAsync(PollTimeout) is { } claim)
            {
                _claims[silo] = claim;
            }
            else
            {
                _claims.TryRemove(silo, out _);
            }
            return true;
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return false;
        }
    }
}
