using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Commands;
using StreamCoord.Cli.Output;
using StreamCoord.Coordination.Acls;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.ZNodes;

/// <summary>
/// Writes znodes below a path, in multis. A parent's ACL is set after its children are created, because it may lock out the importer. Until
/// then the parent is open, or restricted to the caller if authenticated. Used once. A failure does not roll back earlier writes.
/// </summary>
/// <param name="call">The command context.</param>
/// <param name="target">The destination path of the import root.</param>
/// <param name="overwrites">Whether to overwrite the data of existing znodes.</param>
/// <param name="progress">The progress display.</param>
internal sealed class ZNodeImport(Invocation call, string target, bool overwrites, ProgressLine progress)
{
    private const string AuthenticatedAcl = "auth::cdrwa";

    // A secured cluster would give a new top-level znode to the importer, which would lock its apps out.
    private static readonly string NoOwner = $"{AclEntry.NoOwner.Scheme}:{AclEntry.NoOwner.Id}:";

    private readonly HashSet<string> _created = [];
    private readonly ZNodeBatch _batch = new(call);

    /// <summary>Writes znodes, which must be ordered parents first. The znodes and their ACLs are durable on completion.</summary>
    /// <param name="znodes">The znodes.</param>
    /// <param name="sequences">The minimum sequence counters, by path.</param>
    public async Task RunAsync(IReadOnlyList<SourceZNode> znodes, IReadOnlyDictionary<string, int> sequences)
    {
        await CreateTopAsync();
        await ZNodeCommands.CreateParentsAsync(call, target);
        for (int i = 0; i < znodes.Count; i++)
        {
            progress.Show($"Wrote {i} of {Counted.Of(znodes.Count, "znode")}");
            await WriteAsync(znodes[i]);
        }
        await _batch.FlushAsync();
        foreach (SourceZNode znode in znodes.Reverse())
        {
            progress.Show("Setting sequences and access control lists");
            if (sequences.TryGetValue(znode.Path, out int next))
            {
                await new SequenceRaise(call, PathOf(znode)).RunAsync(next);
            }
            await CloseAsync(znode);
        }
    }

    private async Task CreateTopAsync()
    {
        string top = SubtreeOwners.TopOf(ZNodeCommands.RequireAbsolute(target)).ToString();
        if (top != target && await call.FindAsync(ZNodeApi.Stat(top)) is null)
        {
            await _batch.AddAsync(new("create", top, Acl: [SourceZNode.OpenAcl, NoOwner]), top.Length);
            await _batch.FlushAsync();
        }
    }

    private async Task WriteAsync(SourceZNode znode)
    {
        string path = PathOf(znode);
        var operation = new MultiOp("set", path, znode.Data);
        if (!await IsThereAsync(path))
        {
            _created.Add(path);
            IReadOnlyList<string> acl = FirstAclOf(znode);
            acl = ParentOf(path) == "/" ? [.. acl.DefaultIfEmpty(SourceZNode.OpenAcl), NoOwner] : acl;
            operation = operation with { Op = "create", Acl = acl is [] ? null : acl };
        }
        await _batch.AddAsync(operation, path.Length + (znode.Data?.Length ?? 0));
    }

    private async Task<bool> IsThereAsync(string path) =>
        path == "/"
        || (
            overwrites
            && !_created.Contains(ParentOf(path))
            && await call.FindAsync(ZNodeApi.Stat(ZNodeCommands.RequireAbsolute(path))) is not null
        );

    private IReadOnlyList<string> FirstAclOf(SourceZNode znode) =>
        !IsClosedLater(znode) ? znode.Acl
        : call.Gateway.HasUser ? [AuthenticatedAcl]
        : [];

    private async Task CloseAsync(SourceZNode znode)
    {
        string path = PathOf(znode);
        if (IsClosedLater(znode) && _created.Contains(path))
        {
            await call.SendAsync(ZNodeApi.SetAcl(path, string.Join(',', znode.Acl)));
        }
    }

    private static bool IsClosedLater(SourceZNode znode) => znode.Children.Count > 0 && !znode.IsOpen;

    private string PathOf(SourceZNode znode) =>
        znode.Path.Length == 0 ? target
        : target == "/" ? znode.Path
        : target + znode.Path;

    private static string ParentOf(string path) => path.LastIndexOf('/') is > 0 and var slash ? path[..slash] : "/";
}
