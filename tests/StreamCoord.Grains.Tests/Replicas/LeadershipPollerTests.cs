using System.Globalization;
using System.Reflection;
using Microsoft.Extensions.Logging.Abstractions;
using StreamCoord.Grains.Replicas;
using StreamCoord.Replication;
using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>The poller reads all rows only when that can change something.</summary>
public sealed class LeadershipPollerTests : IAsyncLifetime
{
    private static readonly ReplicaId One = new(new NodeId(1), new Incarnation(Guid.NewGuid()));

    private readonly TemporaryDirectory _directory = new();
    private readonly LeadershipRow _row = NewRow();
    private readonly ILeadershipTable _shared = DispatchProxy.Create<ILeadershipTable, FakeTable>();
    private ReplicaTrio _trio = null!;
    private KnownLeadership _known = null!;
    private ReplicaContext _context = null!;
    private DatabaseOutage _outage = null!;
    private LeadershipPoller _poller = null!;

    private FakeTable Table => (FakeTable)(object)_shared;

    public async ValueTask InitializeAsync()
    {
        _trio = await ReplicaTrio.StartAsync();
        _known = await KnownLeadership.OpenAsync(_directory.Path);
        _context = _trio.Nodes[0].Context with { Rows = new LeadershipCache(), Table = new GuardedLeadershipTable(_shared, _known) };
        _outage = new DatabaseOutage("database", _trio.Time, NullLogger<DatabaseOutage>.Instance);
        _poller = new LeadershipPoller(_context, _outage, new Dictionary<(TopicId, int), PartitionReplica>(), _context.Rows.Forget);
        Table.Rows = [_row];
        Assert.Equal(1, await CountReadsAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await _known.DisposeAsync();
        await _trio.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task AnUnchangedTable_IsNotReadWhole_EvenToConfirmAnEpoch()
    {
        Assert.Equal(0, await CountReadsAsync());

        _poller.IsConfirming = true;

        Assert.Equal(0, await CountReadsAsync());
    }

    [Fact]
    public async Task AChangeThatWasNotAnnounced_IsFound()
    {
        Table.Rows = [Newer(_row)];

        Assert.Equal(0, await CountReadsAsync());

        Assert.Equal(Table.Rows, _context.Rows.All);
    }

    [Fact]
    public async Task ADeletedTopic_IsForgotten()
    {
        Table.Rows = [];

        Assert.Equal(1, await CountReadsAsync());

        Assert.Empty(_context.Rows.All);
    }

    [Fact]
    public async Task ATopicThatExistedOnlyBetweenTwoPolls_IsForgotten()
    {
        _context.Rows.See(NewRow());

        await _poller.TryReadOnceAsync();

        Assert.Equal([_row], _context.Rows.All);
    }

    [Fact]
    public async Task ARowThatTheCacheLost_IsRestored()
    {
        _context.Rows.Forget(_row.TopicId);

        await _poller.TryReadOnceAsync();

        Assert.Equal([_row], _context.Rows.All);
    }

    [Fact]
    public async Task ARollbackToTheRowsOfTheLastRead_IsReportedAtEveryPoll()
    {
        await _known.StoreAsync([Newer(_row)]);
        Table.Rows = [_row];

        // The first poll reads only the changes.
        Assert.Equal(4, await CountReadsAsync());
        Assert.NotNull(_outage.Since);
    }

    private static LeadershipRow NewRow() =>
        new(TopicId.NewId(), 0, Assignment.Of([One.Node]), LeaderEpoch.Unknown, null, new InSyncSet([One], 0));

    private static LeadershipRow Newer(LeadershipRow row) => row with { InSync = row.InSync with { Version = 1 } };

    // Polls five times, and counts the reads of all rows.
    private async Task<int> CountReadsAsync()
    {
        int before = Table.ReadCount;
        for (int i = 0; i < 5; i++)
        {
            await _poller.TryReadOnceAsync();
        }
        return Table.ReadCount - before;
    }

#pragma warning disable CA1852 // DispatchProxy subclasses this type.
    internal class FakeTable : DispatchProxy
#pragma warning restore CA1852
    {
        private int _writes;
        private int _deletedAt;

        /// <summary>Setting them writes all of them.</summary>
        public IReadOnlyList<LeadershipRow> Rows
        {
            get;
            set => (_writes, _deletedAt, field) = (_writes + 1, value.Count < field.Count ? _writes + 1 : _deletedAt, value);
        } = [];

        public int ReadCount { get; private set; }

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (args is [TopicId topicId])
            {
                return Task.FromResult<IReadOnlyList<LeadershipRow>>([.. Rows.Where(row => row.TopicId == topicId)]);
            }
            int seen = args is [string cursor] ? int.Parse(cursor, CultureInfo.InvariantCulture) : -1;
            ReadCount += seen < _deletedAt ? 1 : 0;
            return Task.FromResult(new LeadershipChanges(seen < _writes ? Rows : [], seen < _deletedAt, $"{_writes}"));
        }
    }
}
