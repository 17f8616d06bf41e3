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

    // Follows the remedy of a use that is ending. Older silos print the remedy, so it must be invisible.
    private const char EndingMark = '\n';

    private static readonly CapabilityRecords Empty = new();

    private readonly ServiceTree _tree;
    private readonly ZNodeCache<CapabilityRecords> _cache;

    public CapabilityStore(TreeFollowing parts, ILogger<CapabilityStore> logger)
    {
        _tree = parts.Tree;
        _cache = new(parts, logger, NameOf, () => Task.FromResult<IEnumerable<string>>([Root]), _ => ReadAsync());
    }

    /// <summary>Empty until the first refresh, which precedes <see cref="MetadataStart.Done"/>.</summary>
    public CapabilityRecords Current => _cache.Find(Root, absent: Empty, unknown: Empty);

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

    /// <summary>Adds a use to <see cref="CapabilityRecords.Ending"/>.</summary>
    public Task AnnounceEndAsync(Capability capability) =>
        WriteAsync(new SetDataOperation($"{InUse}/{capability.Name}", Encoding.UTF8.GetBytes(capability.Remedy + EndingMark)));

    /// <summary>Deletes the record of a use, unless it has changed since that version.</summary>
    public Task EndUseAsync(Capability capability, int version) => WriteAsync(new DeleteOperation($"{InUse}/{capability.Name}", version));

    public Task RefreshAsync() => _cache.RefreshAsync(Root);

    public void Dispose() => _cache.Dispose();

    private static string? NameOf(WatchEvent change) => change.Path.StartsWith(Root, StringComparison.Ordinal) ? Root : null;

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

    private async Task<CapabilityRecords?> ReadAsync()
    {
        // Read first, so that it is not newer than the rest.
        int version = (await RequestAsync(new ExistsOperation(Root))).Stat?.Version ?? 0;
        Dictionary<string, (string Text, int Version)> uses = await ReadChildrenAsync(InUse);
        return new CapabilityRecords
        {
            Version = version,
            Common = [.. (await _tree.ListAsync(Root)).Where(name => $"{Root}/{name}" is not (InUse or Silos))],
            Silos = (await ReadChildrenAsync(Silos))
                .Where(silo => int.TryParse(silo.Key, CultureInfo.InvariantCulture, out _))
                .ToImmutableDictionary(
                    silo => new NodeId(int.Parse(silo.Key, CultureInfo.InvariantCulture)),
                    silo => silo.Value.Text.Split('\n', StringSplitOptions.RemoveEmptyEntries).ToImmutableHashSet()
                ),
            InUse = uses.ToImmutableDictionary(use => use.Key, use => use.Value.Text.TrimEnd(EndingMark)),
            Ending = uses.Where(use => use.Value.Text.EndsWith(EndingMark)).ToImmutableDictionary(use => use.Key, use => use.Value.Version),
        };
    }

    private async Task<Dictionary<string, (string Text, int Version)>> ReadChildrenAsync(string parent)
    {
        Dictionary<string, (string, int)> children = [];
        foreach (string name in await _tree.ListAsync(parent))
        {
            if (await RequestAsync(new GetDataOperation($"{parent}/{name}")) is { IsOk: true } found)
            {
                children.Add(name, (Encoding.UTF8.GetString(found.Data.GetValueOrDefault().Span), found.Stat!.Value.Version));
            }
        }
        return children;
    }

    private async Task<ZNodeReply> RequestAsync(ZNodeOperation operation)
    {
        ZNodeReply reply = await _tree.RequestAsync(ZNodeCaller.Service, operation);
        return
            reply.Error is ZNodeError.Ok or ZNodeError.BadVersion || (reply.Error == ZNodeError.NoNode && operation is not MultiOperation)
            ? reply
            : throw new TreeRefusedException($"The znodes below {Root} are unavailable: {reply.Error}: {reply.Message}");
    }
}
