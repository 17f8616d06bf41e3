using System.Globalization;
using System.Text.Json;
using StreamCoord.Quorum;
using StreamCoord.Quorum.State;

namespace StreamCoord.Grains.QuorumStore;

/// <summary>Orleans' membership table in the quorum. Every change also writes the version row, so changes are serial. Stateless.</summary>
internal sealed class QuorumMembershipTable(QuorumMember quorum) : IMembershipTable
{
    private const string Silos = "silos";
    private const string Versions = "versions";

    /// <summary>The entries in this silo's copy, which may be out of date.</summary>
    public IEnumerable<MembershipEntry> LastKnown => EntriesIn(quorum.Committed.State);

    /// <summary>Returns when a silo last started or reported itself alive. Times in the future come from a wrong clock.</summary>
    public static long? FindServedMs(StoreState state, DateTimeOffset now) =>
        EntriesIn(state)
            .SelectMany(entry => new[] { entry.StartTime, entry.IAmAliveTime })
            .Where(time => time <= now.UtcDateTime)
            .Max(time => (long?)(time - DateTime.UnixEpoch).TotalMilliseconds);

    public static IEnumerable<Write> Clear(StoreState state) => EntriesIn(state).Select(Delete);

    public Task InitializeMembershipTable(bool tryInitTableVersion) => Task.CompletedTask;

    public Task DeleteMembershipTableEntries(string clusterId) => quorum.WriteAsync(Clear);

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) =>
        quorum.WriteAsync(state =>
            EntriesIn(state).Where(entry => entry.Status == SiloStatus.Dead && entry.IAmAliveTime < beforeDate.UtcDateTime).Select(Delete)
        );

    public Task<MembershipTableData> ReadRow(SiloAddress key) => ReadAsync(entry => entry.SiloAddress.Equals(key));

    public Task<MembershipTableData> ReadAll() => ReadAsync(_ => true);

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) => ChangeAsync(entry, tableVersion, isNew: true);

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        ChangeAsync(entry, tableVersion, isNew: false);

    public Task UpdateIAmAlive(MembershipEntry entry) =>
        quorum.WriteAsync(state => Find(state, entry) is { } row ? [Put(entry, Parse(row) with { Alive = entry.IAmAliveTime })] : []);

    /// <summary>Marks a node's earlier processes as dead, so that a restarted silo need not wait until they are voted dead.</summary>
    public Task DeclareDeadAsync(NodeId node) =>
        quorum.WriteAsync(state =>
            EntriesIn(state).Where(entry => entry.SiloName == node.ToString() && entry.Status != SiloStatus.Dead).ToArray()
                is [_, ..] earlier
                ? [RaiseVersion(state), .. earlier.Select(entry => Put(entry, StoredSilo.Of(entry) with { Status = SiloStatus.Dead }))]
                : []
        );

    private static int VersionOf(StoreState state) => int.Parse(state.Find(Versions, Silos)?.Value ?? "0", CultureInfo.InvariantCulture);

    private static Write RaiseVersion(StoreState state) => new(Versions, Silos, $"{VersionOf(state) + 1}");

    private static StoredSilo Parse(Row row) => JsonSerializer.Deserialize(row.Value, SiloJson.Default.StoredSilo)!;

    private static IEnumerable<MembershipEntry> EntriesIn(StoreState state) =>
        state.RowsOf(Silos).Select(pair => Parse(pair.Value).ToEntry(pair.Key));

    private static Row? Find(StoreState state, MembershipEntry entry) => state.Find(Silos, entry.SiloAddress.ToParsableString());

    private static Write Delete(MembershipEntry entry) => new(Silos, entry.SiloAddress.ToParsableString(), null);

    private static Write Put(MembershipEntry entry, StoredSilo silo) =>
        Delete(entry) with
        {
            Value = JsonSerializer.Serialize(silo, SiloJson.Default.StoredSilo),
        };

    private async Task<MembershipTableData> ReadAsync(Func<MembershipEntry, bool> isWanted)
    {
        StoreState state = await quorum.ReadAsync();
        var version = new TableVersion(VersionOf(state), $"{VersionOf(state)}");
        return new MembershipTableData(
            [.. EntriesIn(state).Where(isWanted).Select(entry => Tuple.Create(entry, version.VersionEtag))],
            version
        );
    }

    private Task<bool> ChangeAsync(MembershipEntry entry, TableVersion version, bool isNew) =>
        quorum.UpdateAsync(
            (state, writes) =>
            {
                if (version.VersionEtag != $"{VersionOf(state)}" || isNew != (Find(state, entry) is null))
                {
                    return false;
                }
                writes.AddRange(RaiseVersion(state), Put(entry, StoredSilo.Of(entry)));
                return true;
            }
        );
}
