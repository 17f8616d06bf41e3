using System.Net;
using Microsoft.Extensions.Logging;

namespace StreamCoord.Grains.Cluster;

/// <summary>
/// Keeps Orleans from evicting a silo because of a network fault that has ended. Orleans queues the votes that it cannot write, and
/// writes them when the store returns, however late. It also counts the votes of silos that have died since. Thread-safe.
/// </summary>
/// <param name="table">The table in the shared store.</param>
/// <param name="self">This silo.</param>
/// <param name="answers">Tells whether the silo at an endpoint responds to a new connection.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The logger.</param>
/// <param name="stopping">Signals that this silo is shutting down.</param>
internal sealed partial class GuardedMembershipTable(
    IMembershipTable table,
    SiloAddress self,
    Func<IPEndPoint, Task<bool>> answers,
    TimeProvider time,
    ILogger<GuardedMembershipTable> logger,
    CancellationToken stopping
) : IMembershipTable
{
    /// <summary>Marks a table that was not read from the store. A change that is based on it is never written.</summary>
    private const string Unread = "unread";

    private const long Never = long.MinValue;

    private static readonly TimeSpan SlowRead = TimeSpan.FromMilliseconds(500);

    /// <summary>How long after a slow or failed read a missed probe proves nothing. Orleans reconnects well within this time.</summary>
    private static readonly TimeSpan DoubtTime = TimeSpan.FromSeconds(15);

    private volatile MembershipTableData? _lastRead;

    // When the latest slow or failed read ended. Accessed with Interlocked.
    private long _troubledAt = Never;

    /// <summary>
    /// Tells whether a silo is still starting, and responds at last. Under a CPU limit it misses probes while it compiles its code, and
    /// after an eviction it would only do the same again.
    /// </summary>
    public Func<MembershipEntry, Task<bool>> IsStartingSlowly { get; init; } = _ => Task.FromResult(false);

    private bool IsInDoubt => Interlocked.Read(ref _troubledAt) is var at and not Never && time.GetElapsedTime(at) < DoubtTime;

    public Task InitializeMembershipTable(bool tryInitTableVersion) => table.InitializeMembershipTableAsync(tryInitTableVersion, default);

    public Task DeleteMembershipTableEntries(string clusterId) => table.DeleteMembershipTableEntriesAsync(clusterId, default);

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => table.CleanupDefunctSiloEntriesAsync(beforeDate, default);

    public Task<MembershipTableData> ReadRow(SiloAddress key) => table.ReadRowAsync(key, default);

    /// <summary>
    /// Repeats the last table during an outage. After exceptions Orleans waits for up to a minute, so it would notice late that a silo,
    /// perhaps this one, is dead.
    /// </summary>
    public async Task<MembershipTableData> ReadAll()
    {
        long startedAt = time.GetTimestamp();
        try
        {
            MembershipTableData read = WithoutVotesOfTheDead(await table.ReadAllAsync(default));
            if (time.GetElapsedTime(startedAt) > SlowRead)
            {
                Interlocked.Exchange(ref _troubledAt, time.GetTimestamp());
            }
            return _lastRead = read;
        }
        catch (Exception failure) when (failure.IsUnavailable() && _lastRead is { } last)
        {
            // Orleans reads without a pause while it waits for a certain version.
            await Task.Delay(SlowRead, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Exchange(ref _troubledAt, time.GetTimestamp());
            // A stopping silo pretends to record its departure. With version 0, Orleans neither adopts nor gossips the result.
            return new MembershipTableData(
                [.. last.Members],
                new TableVersion(stopping.IsCancellationRequested ? 0 : last.Version.Version, Unread)
            );
        }
    }

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        tableVersion.VersionEtag == Unread ? Task.FromResult(false) : table.InsertRowAsync(entry, tableVersion, default);

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion)
    {
        if (tableVersion.VersionEtag == Unread)
        {
            // Orleans would retry its departure for a minute, which the last silo of a quorum can never record.
            return Task.FromResult(entry.SiloAddress.Equals(self) && stopping.IsCancellationRequested && tableVersion.Version == 1);
        }
        return entry.SiloAddress.Endpoint.Equals(self.Endpoint)
            ? table.UpdateRowAsync(entry, etag, tableVersion, default)
            : TryVoteAsync(entry, etag, tableVersion);
    }

    public async Task UpdateIAmAlive(MembershipEntry entry)
    {
        try
        {
            await table.UpdateIAmAliveAsync(entry, default);
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            // The next heartbeat then comes on time. Others need fewer votes to evict a silo whose heartbeat is late.
        }
    }

    private static MembershipTableData WithoutVotesOfTheDead(MembershipTableData read)
    {
        MembershipEntry[] entries = [.. read.Members.Select(row => row.Item1)];
        HashSet<SiloAddress> living = [.. entries.Where(entry => entry.Status != SiloStatus.Dead).Select(entry => entry.SiloAddress)];
        foreach (MembershipEntry entry in entries.Where(entry => entry.Status != SiloStatus.Dead))
        {
            entry.SuspectTimes?.RemoveAll(vote => !living.Contains(vote.Item1));
        }
        return read;
    }

    // Orleans forgets a vote that is refused, and votes again after the next missed probe.
    private async Task<bool> TryVoteAsync(MembershipEntry entry, string etag, TableVersion tableVersion)
    {
        try
        {
            bool isWritten =
                !(IsInDoubt && await answers(entry.SiloAddress.Endpoint))
                && !await IsStartingSlowly(entry)
                && await table.UpdateRowAsync(entry, etag, tableVersion, default);
            if (isWritten && entry.Status == SiloStatus.Dead)
            {
                LogDeclaredDead(logger, entry.SiloName, entry.SiloAddress.Endpoint);
            }
            return isWritten;
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            Interlocked.Exchange(ref _troubledAt, time.GetTimestamp());
            return false;
        }
    }

    [LoggerMessage(2853, LogLevel.Warning, "Declared node {Node} at {Endpoint} dead: it does not answer probes.")]
    private static partial void LogDeclaredDead(ILogger logger, string node, IPEndPoint endpoint);
}
