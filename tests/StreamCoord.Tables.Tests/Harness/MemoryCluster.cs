using Microsoft.Extensions.Time.Testing;
using StreamCoord.Log.Tiering;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Maintenance;
using StreamCoord.Tables.Previews;
using StreamCoord.Tables.Writing;

namespace StreamCoord.Tables.Tests.Harness;

/// <summary>Everything around one table in memory. A gate before and after each effect may delay or fail the call.</summary>
internal sealed class MemoryCluster : IObjectStore, ITableLedger, ITableDeletions, ITableStores
{
    private readonly SortedDictionary<long, TableDeletion> _deletions = [];
    private readonly Random _ids = new(1);
    private long _zxid;
    private int _version = -1;

    // As JSON, so that the tests cover its format.
    private byte[]? _state;

    public MemoryCluster(int partitions = 1) => Topic = new MemoryTopic(partitions, () => Gate());

    public Func<Task> Gate { get; set; } = () => Task.CompletedTask;

    public MemoryTopic Topic { get; }

    public Dictionary<string, byte[]> Objects { get; } = [];

    public FakeTimeProvider Time { get; } = new();

    public TableOptions Options { get; set; } = new();

    public bool IsUpsert { get; set; }

    public long RetentionMs { get; set; } = -1;

    public string Owner { get; set; } = "first";

    /// <summary>The zxid from which a backup keeps files.</summary>
    public long OldestPin { get; set; } = long.MaxValue;

    public long Zxid => _zxid;

    public TableState? State => _state is null ? null : TableJson.Read<TableState>(_state);

    /// <summary>Called after each write of the state.</summary>
    public Action? Committed { get; set; }

    public TableLayout Layout { get; set; } = TableLayout.Second;

    public Partitioning? Partitioning { get; set; }

    public bool Decodes { get; set; }

    private TableContext Context =>
        new(MemoryTopic.Name, Topic, this, this, Options)
        {
            Time = Time,
            NewId = () => new Guid([.. Enumerable.Range(0, 16).Select(_ => (byte)_ids.Next())]),
            Compute = async work =>
            {
                await Gate();
                work();
            },
            IsUpsert = IsUpsert,
            RetentionMs = RetentionMs,
            NewLayout = Layout,
            Partitioning = Partitioning,
            Decodes = Decodes,
        };

    public Task<TableWriter> OpenAsync() => TableWriter.OpenAsync(Context, Topic.Partitions.Length, CancellationToken.None);

    /// <summary>Does what <c>tables create</c> does.</summary>
    public async Task<ProposedTable> CreateAsync()
    {
        Decodes = true;
        using var sample = new RecordSample(Context);
        await sample.ReadAsync(Topic.Describe(), State);
        Columns.Column? present = State is null ? null : MetadataFile.Read(Objects[new TableScan(this).MetadataKey]).Schema;
        ProposedTable proposal = TableDraft.Of(sample, await Topic.SyncSchemasAsync(), Context.RulesOf(Layout), present);
        if (proposal.Schema is { } schema)
        {
            Topic.Register(schema, Schemas.Formats.SchemaType.Json);
        }
        await DrainAsync();
        return proposal;
    }

    /// <summary>Does what <c>tables delete</c> does.</summary>
    public void Delete() => (_state, _version) = (null, _version + 1);

    /// <summary>Appends and maintains until nothing is left to do.</summary>
    public async Task DrainAsync(TableWriter writer)
    {
        while ((await writer.AppendAsync(Topic.Describe(), CancellationToken.None)).HasMore) { }
        while (await writer.MaintainAsync(CancellationToken.None)) { }
    }

    /// <summary>Does that with a new writer.</summary>
    public async Task DrainAsync()
    {
        using TableWriter writer = await OpenAsync();
        await DrainAsync(writer);
    }

    public Task SweepAsync() => new TableSweep(this, this, Options, Time).RunAsync(CancellationToken.None);

    /// <summary>Returns what a backup would have, as an action that restores it into a cluster with another folder.</summary>
    public Action<string> BackUp()
    {
        (byte[]? state, KeyValuePair<long, TableDeletion>[] deletions) = (_state, [.. _deletions]);
        return owner =>
        {
            (_state, Owner, _version, OldestPin) = (state, owner, _version + 1, long.MaxValue);
            _deletions.Clear();
            Array.ForEach(deletions, each => _deletions.Add(each.Key, each.Value));
        };
    }

    public Task PutAsync(string key, ArraySegment<byte> content, CancellationToken stop) =>
        PassAsync(() => Assert.Equal(Objects.GetValueOrDefault(key, [.. content]), Objects[key] = [.. content]));

    public Task GetAsync(string key, long position, Memory<byte> target, CancellationToken stop) =>
        PassAsync(() =>
            (Objects.GetValueOrDefault(key) ?? throw new FileNotFoundException(key))
                .AsSpan((int)position, target.Length)
                .CopyTo(target.Span)
        );

    public IAsyncEnumerable<(string Key, long SizeBytes)> ListFolderAsync(string folder, CancellationToken stop) =>
        Objects
            .Where(each => each.Key.StartsWith(folder, StringComparison.Ordinal))
            .Select(each => (each.Key, (long)each.Value.Length))
            .ToArray()
            .ToAsyncEnumerable();

    public Task DeleteAsync(string key, CancellationToken stop) => PassAsync(() => Objects.Remove(key));

    public async Task<(TableState? State, int Version)> ReadAsync()
    {
        (TableState?, int) read = default;
        await PassAsync(() => read = (State, _version));
        return read;
    }

    public async Task<bool> TryWriteAsync(TableState state, int version, TableDeletion? deletion)
    {
        bool isWritten = false;
        await PassAsync(() =>
        {
            if (isWritten = version == _version)
            {
                (_state, _version, _zxid) = (TableJson.Write(state), _version + 1, _zxid + 1);
                _ = deletion is not null && _deletions.TryAdd(_zxid, TableJson.Read<TableDeletion>(TableJson.Write(deletion))!);
                Committed?.Invoke();
            }
        });
        return isWritten;
    }

    public IAsyncEnumerable<(string Name, long Zxid, TableDeletion Deletion)> ListAsync() =>
        _deletions.Select(each => ($"{each.Key}", each.Key, each.Value)).ToArray().ToAsyncEnumerable();

    public Task ForgetAsync(string name) =>
        PassAsync(() => _deletions.Remove(long.Parse(name, System.Globalization.CultureInfo.InvariantCulture)));

    public Task<string> RequireOwnerAsync() => Task.FromResult(Owner);

    public TableFolder Open(string owner, string table) => new(this, $"{owner}/{table}/");

    public Task<DeletionVerdict> JudgeAsync(string owner, long zxid) =>
        Task.FromResult(
            owner != Owner ? DeletionVerdict.Forget
            : zxid >= OldestPin ? DeletionVerdict.Wait
            : DeletionVerdict.Delete
        );

    private async Task PassAsync(Action effect)
    {
        await Gate();
        effect();
        await Gate();
    }
}
