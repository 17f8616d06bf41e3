using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests.Tiering;

/// <summary>
/// A cluster is copied, and the copies start beside it or in its place. All of them write, delete, compact, back up and sweep, while
/// listings come back empty and the store fills.
/// </summary>
public sealed class TierOwnerSimulationTests
{
    private const int StepsPerHistory = 60;
    private const int SitesMax = 3;

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData("delete")]
    [InlineData("compact")]
    public Task OnlyTheOwnerChangesAFolder_AndItsRecordsAndBackupsStayReadable(string policy) => RunAsync(policy, histories: 20);

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData("delete")]
    [InlineData("compact")]
    public Task AThousandHistories_LoseNothing(string policy) => RunAsync(policy, histories: 500);

    private static async Task RunAsync(string policy, int histories)
    {
        var random = new Random(TestSeed.Next());
        HashSet<string> seen = [];
        for (int i = 0; i < histories; i++)
        {
            await using var cluster = new TieredCluster(
                $"cleanup.policy={policy}",
                "segment.bytes=700",
                "local.retention.bytes=300",
                "min.cleanable.dirty.ratio=0"
            );
            await new History(cluster, new Random(random.Next()), seen).RunAsync();
        }
        Assert.Equal(["branch off", "refused", "rotated", "take over"], seen.Order());
    }

    /// <summary>A cluster of one silo. It keeps the records that it has acknowledged, and the points of its backups.</summary>
    private sealed class Site(MemoryTier catalog, SortedDictionary<long, TestRecord> records, Dictionary<Backup, long> pins)
    {
        public MemoryTier Catalog => catalog;

        public SortedDictionary<long, TestRecord> Records => records;

        public Dictionary<Backup, long> Pins => pins;

        public required string Folder { get; set; }

        public required SimulatedDisk Disk { get; set; }

        public TieredNode? Node { get; set; }

        /// <summary>The offsets whose objects the owner deleted while this was a copy.</summary>
        public HashSet<long> GivenUp { get; init; } = [];
    }

    private sealed record Backup(string Folder, TierManifest Manifest, Guid Id);

    private sealed class History(TieredCluster cluster, Random random, HashSet<string> seen)
    {
        private readonly List<Site> _sites = [];
        private readonly Dictionary<string, Site> _owners = [];
        private readonly List<Backup> _backups = [];

        public async Task RunAsync()
        {
            _sites.Add(_owners["ours"] = new Site(cluster.Shared, [], []) { Folder = "ours", Disk = new() });
            for (int step = 0; step < StepsPerHistory; step++)
            {
                Site site = _sites[random.Next(_sites.Count)];
                await (site.Node is null ? StartAsync(site) : Task.CompletedTask);
                await WriteAsync(site);
                await (
                    (random.Next(8), _owners[site.Folder] == site) switch
                    {
                        (0, true) when _sites.Count < SitesMax => CopyAsync(site),
                        (0, false) => random.Next(2) == 0 ? TakeOverAsync(site) : BranchOffAsync(site),
                        _ => WorkAsync(site),
                    }
                );
                cluster.Time.Advance(TimeSpan.FromSeconds(random.Next(4) == 0 ? 61 : 3));
                await CheckAsync();
            }
        }

        private async Task StartAsync(Site site)
        {
            if (site.Node is { } running)
            {
                site.Disk = running.Disk.Crash(random);
                await running.DisposeAsync();
            }
            site.Node = cluster.Add(site.Disk, site.Folder, site.Catalog);
            site.Node.Link.AtChange = key => Assert.True(_owners[TierKeys.OwnerOf(key)] == site, $"'{key}' was changed by a copy.");
            await site.Node.LeadAsync();
        }

        private async Task WriteAsync(Site site)
        {
            for (int i = random.Next(8); i > 0; i--)
            {
                var record = new TestRecord($"{random.Next(10)}", $"{random.Next()}", cluster.NowMs);
                site.Records.Add(
                    (await site.Node!.Log.Appends.AppendAsync(TestRecord.Batch(record), RequiredAcks.All)).BaseOffset.Value,
                    record
                );
            }
            if (!cluster.Config.Compacts && random.Next(6) == 0)
            {
                PartitionLog log = site.Node!.Log;
                await log.Maintenance.DeleteRecordsAsync(new(random.NextInt64(log.StartOffset.Value, log.EndOffset.Value + 1)));
            }
        }

        private async Task WorkAsync(Site site)
        {
            TieredNode node = site.Node!;
            (bool isFull, bool lies) = (random.Next(6) == 0, random.Next(6) == 0);
            (node.Link.IsBucketFull, node.Link.ListsNothing) = (isFull, () => lies && random.Next(2) == 0);
            Task work = random.Next(6) switch
            {
                0 => BackUpAsync(site),
                1 => node.SweepAsync(),
                2 => node.Writer.RewriteAsync(default),
                3 => RemoveUnexplainedAsync(node),
                _ => node.SettleAsync(),
            };
            try
            {
                await work;
            }
            catch (IOException failure) when (isFull || lies || _owners[site.Folder] != site)
            {
                seen.UnionWith(failure.GetBaseException() is StoreOwnedException ? ["refused"] : []);
            }
            (node.Link.IsBucketFull, node.Link.ListsNothing) = (false, () => false);
        }

        private static async Task RemoveUnexplainedAsync(TieredNode node) =>
            await (await node.TakeInventoryAsync()).RemoveUnexplainedAsync(default);

        private async Task BackUpAsync(Site site)
        {
            await site.Node!.Tier.ConfirmOwnerAsync(site.Folder, default);
            Assert.Same(_owners[site.Folder], site);
            _backups.Add(new Backup(site.Folder, site.Node.Writer.Manifest, Guid.NewGuid()));
            site.Pins[_backups[^1]] = site.Catalog.NextPoint();
            foreach (Backup old in _backups.FindAll(backup => backup.Folder == site.Folder).SkipLast(2))
            {
                _backups.Remove(old);
                site.Pins.Remove(old);
                seen.Add("rotated");
            }
            Pin(site);
        }

        private static void Pin(Site site) => site.Catalog.OldestPin = site.Pins.Values.Append(long.MaxValue).Min();

        // The original either restarts after the copy, or keeps running and uploads a minute later.
        private async Task CopyAsync(Site site)
        {
            _sites.Add(
                new Site(site.Catalog.Copy(), new(site.Records), new(site.Pins))
                {
                    Folder = site.Folder,
                    Disk = site.Node!.Disk.Crash(random),
                    GivenUp = [.. site.GivenUp],
                }
            );
            cluster.Time.Advance(TimeSpan.FromMinutes(1));
            await (random.Next(2) == 0 ? StartAsync(site) : Task.CompletedTask);
            await site.Node.Tier.RequireOwnerAsync(site.Folder, default);
        }

        // The former owner is gone, as after a rollback, or keeps running as a second owner.
        private async Task TakeOverAsync(Site site)
        {
            _sites.RemoveAll(each => each == _owners[site.Folder] && random.Next(2) == 0);
            _backups.FindAll(backup => backup.Folder == site.Folder).ForEach(backup => site.Pins.TryAdd(backup, 0));
            Pin(site);
            await site.Node!.Tier.Claim!.TakeOverAsync(Tier.ClaimsOf(site.Folder));
            _owners[site.Folder] = site;
            cluster.Time.Advance(TimeSpan.FromMinutes(1));
            await GiveUpMissingAsync(site);
            seen.Add("take over");
        }

        private async Task BranchOffAsync(Site site)
        {
            _owners[site.Folder = $"branch{_owners.Count}"] = site;
            site.Pins.Clear();
            Pin(site);
            await StartAsync(site);
            await GiveUpMissingAsync(site);
            await site.Node!.Writer.RewriteAsync(default);
            Assert.Equal(0, site.Node.Writer.Manifest.BytesOutside(site.Folder));
            seen.Add("branch off");
        }

        // What the owner has deleted since the copy is lost to the copy, unless its disk has the records.
        private static async Task GiveUpMissingAsync(Site site)
        {
            TieredNode node = site.Node!;
            site.GivenUp.UnionWith(
                (await ListMissingAsync(node.Writer.Manifest.Entries)).Where(offset => offset < node.Log.LocalStartOffset.Value)
            );
            var verifier = new TierVerifier(node.Tier, TieredCluster.Partition);
            await verifier.RunAsync(default);
            foreach (long offset in verifier.Damage.Values)
            {
                await node.Writer.RepairAsync(offset, acceptsLoss: true, default);
            }

            async Task<List<long>> ListMissingAsync(IEnumerable<TierEntry> entries)
            {
                List<long> offsets = [];
                foreach (TierEntry entry in entries)
                {
                    offsets.AddRange(
                        !site.Catalog.Objects.ContainsKey(entry.Key)
                            ? site.Records.Keys.Where(offset => entry.From <= offset && offset < entry.Next)
                        : entry.Level > 0 ? await ListMissingAsync(await node.Tier.ReadPageAsync(entry, default))
                        : []
                    );
                }
                return offsets;
            }
        }

        private async Task CheckAsync()
        {
            foreach (Site site in _owners.Values)
            {
                TieredNode node = site.Node!;
                List<(long Offset, TestRecord Record)> written =
                [
                    .. site.Records.Where(each => each.Key >= node.Log.StartOffset.Value).Select(each => (each.Key, each.Value)),
                ];
                IEnumerable<(long Offset, TestRecord Record)> kept = cluster.Config.Compacts
                    ? written.GroupBy(each => each.Record.Key, (_, same) => same.Last())
                    : written;
                // Without the caches, which would hide a deleted object.
                Assert.Empty(await new TierVerifier(node.Tier, TieredCluster.Partition).RunAsync(default));
                List<(long Offset, TestRecord Record)> read = await node.ReadAsync(1_000);
                Assert.Empty(kept.Where(each => !site.GivenUp.Contains(each.Offset)).Except(read));
                Assert.Equal(written.Intersect(read), read);
                foreach (Backup backup in _backups.Where(each => each.Folder == site.Folder))
                {
                    Assert.Empty(await new TierVerifier(node.Tier, TieredCluster.Partition).RunAsync(backup.Manifest, default));
                }
            }
        }
    }
}
