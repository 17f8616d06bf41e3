using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Capabilities;

/// <summary>
/// Keeps <see cref="CapabilityRecords"/> in znodes, and follows them with a watch. A completed write is durable and in
/// <see cref="Current"/>; a failed one throws <see cref="TreeRefusedException"/>. One per silo; thread-safe.
/// </summary>
internal sealed class CapabilityStore : IDisposable
{
    public const string Root = "/streamcoord/capabilities";
    public const string InUse = Root + "/in-use";
    public const string Silos = Root + "/silos";

    private readonly ServiceTree _tree;
    private readonly WorkQueue<string> _changed;

    // Held during a refresh, so that an older read cannot replace a newer one. Never disposed, because refreshes outlive Dispose.
    private readonly SemaphoreSlim _refreshing = new(1, 1);
    private volatile CapabilityRecords _current = new();

    public CapabilityStore(TreeFollowing parts, ILogger<CapabilityStore> logger)
    {
        (_tree, _changed) = (parts.Tree, new WorkQueue<string>(_ => RefreshAsync(), parts.Time, logger));
        parts.Watch.Interrupted += () => _changed.Add(Root);
        parts.Watch.Changed += change =>
        {
            if (change.Path.StartsWith(Root, StringComparison.Ordinal))
            {
                _changed.Add(Root);
            }
        };
    }

    /// <summary>Empty until the first refresh, which precedes <see cref="MetadataStart.Done"/>.</summary>
    public CapabilityRecords Current => _current;

    /// <summary>Records the capabilities of a cluster that this version creates.</summary>
    public static MultiOperation RecordCommon(CapabilitySet own) =>
        new([Ensure(Root), .. own.All.Select(each => Ensure($"{Root}/{each.Name}"))]);

    public Task RecordSiloAsync(NodeId node, IEnumerable<string> names) =>
        WriteAsync(new MultiOperation(Set(Silos, $"{node}", Join(names))));

    /// <summary>Returns false, and writes nothing, if a use has begun or another silo has started since those records were read.</summary>
    public Task<bool> TryRecordStartAsync(NodeId node, IEnumerable<string> names, CapabilityRecords read) =>
        TryWriteAsync(read, Set(Silos, $"{node}", Join(names)));

    /// <inheritdoc cref="TryRecordStartAsync"/>
    public Task<bool> TryRecordUseAsync(Capability capability, CapabilityRecords read) =>
        TryWriteAsync(read, Set(InUse, capability.Name, capability.Remedy));

    public Task EndUseAsync(Capability capability) => WriteAsync(new DeleteOperation($"{InUse}/{capability.Name}"));

    public async Task RefreshAsync()
    {
        await _refreshing.WaitAsync();
        try
        {
            _current = new CapabilityRecords
            {
                // Read first, so that it is not newer than the rest.
                Version = (await RequestAsync(new ExistsOperation(Root))).Stat?.Version ?? 0,
                Common = [.. (await _tree.ListAsync(Root)).Where(name => $"{Root}/{name}" is not (InUse or Silos))],
                Silos = (await ReadChildrenAsync(Silos))
                    .Where(silo => int.TryParse(silo.Key, CultureInfo.InvariantCulture, out _))
                    .ToImmutableDictionary(
                        silo => new NodeId(int.Parse(silo.Key, CultureInfo.InvariantCulture)),
                        silo => silo.Value.Split('\n', StringSplitOptions.RemoveEmptyEntries).ToImmutableHashSet()
                    ),
                InUse = await ReadChildrenAsync(InUse),
            };
        }
        finally
        {
            _refreshing.Release();
        }
    }

    public void Dispose() => _changed.Dispose();

    private static CreateOperation Ensure(string path) => new(path, null, AclEntry.ReadOnly, MayExist: true);

    private static string Join(IEnumerable<string> names) => string.Join('\n', names.Order(StringComparer.Ordinal));

    private static WriteOperation[] Set(string parent, string name, string text)
    {
        string path = $"{parent}/{name}";
        return [Ensure(Root), Ensure(parent), Ensure(path), new SetDataOperation(path, Encoding.UTF8.GetBytes(text))];
    }

    private async Task<bool> TryWriteAsync(CapabilityRecords read, WriteOperation[] writes)
    {
        ZNodeReply reply = await RequestAsync(new MultiOperation([.. writes, new SetDataOperation(Root, null, read.Version)]));
        await (reply.IsOk ? Task.CompletedTask : _tree.SyncAsync());
        await RefreshAsync();
        return reply.IsOk;
    }

    private async Task WriteAsync(WriteOperation write)
    {
        await RequestAsync(write);
        await RefreshAsync();
    }

    private async Task<ImmutableDictionary<string, string>> ReadChildrenAsync(string parent)
    {
        ImmutableDictionary<string, string> children = [];
        foreach (string name in await _tree.ListAsync(parent))
        {
            if (await RequestAsync(new GetDataOperation($"{parent}/{name}")) is { IsOk: true } found)
            {
                children = children.Add(name, Encoding.UTF8.GetString(found.Data.GetValueOrDefault().Span));
            }
        }
        return children;
    }

    private async Task<ZNodeReply> RequestAsync(ZNodeOperation operation)
    {
        ZNodeReply reply = await _tree.RequestAsync(ZNodeCaller.Service, operation);
        return reply.IsOk || reply.Error == (operation is MultiOperation ? ZNodeError.BadVersion : ZNodeError.NoNode)
            ? reply
            : throw new TreeRefusedException($"The znodes below {Root} are unavailable: {reply.Error}: {reply.Message}");
    }
}
