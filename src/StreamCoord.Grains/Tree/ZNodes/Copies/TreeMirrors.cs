using StreamCoord.Coordination;
using StreamCoord.Coordination.Copies;
using StreamCoord.Security;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.ZNodes.Copies;

/// <summary>
/// Holds, follows and releases the subtrees that mirrors copy from other clusters (ADR 0039). Every call can be repeated after a <see
/// cref="CopyRefusedException"/>. Thread-safe.
/// </summary>
internal sealed class TreeMirrors(CopyCalls calls, TreeFeed feed, ICoordination tree, TreeImporter importer, ZNodeOptions options)
{
    private const int ReadsAtOnce = 64;

    /// <summary>Returns why subtrees can never be mirrored, or null.</summary>
    public string? Check(IReadOnlyList<string> roots) =>
        roots
            .Select(root =>
                ZNodePath.Check(root) is { } problem ? $"'{root}' is not a znode path. {problem}"
                : PathUses.Of(root, options.ServiceRoot) != PathUse.Free
                || ZNodePath.AncestorsOf(root).Any(path => PathUses.Of(path, options.ServiceRoot) == PathUse.Reserved)
                    ? $"{root} has znodes of the service itself. Mirror the subtrees of your applications."
                : roots.Any(other => ZNodePath.IsBelow(root, other)) ? $"{root} is within another of the mirror's subtrees. Leave it out."
                : null
            )
            .FirstOrDefault(problem => problem is not null);

    /// <summary>Returns a root that exists here although the mirror does not hold it, or null.</summary>
    public string? FindTaken(string? mirror, IEnumerable<string> roots)
    {
        lock (feed.Tree.Gate)
        {
            return roots
                .Except(mirror is null ? [] : HeldZNodes.RootsOf(feed.Tree, CopyPaths.OfMirror(mirror)))
                .FirstOrDefault(root => feed.Tree.FindStat(root) is not null);
        }
    }

    /// <summary>Makes subtrees read-only for a mirror. They must not exist, unless it <paramref name="replaces"/> them.</summary>
    public async Task HoldAsync(string mirror, IReadOnlyList<string> roots, bool replaces, CheckOperation? fence = null)
    {
        if (Check(roots) is { } problem)
        {
            throw new CopyRefusedException(ZNodeError.BadArguments, problem);
        }
        await calls.SyncAsync();
        await EnsureParentsAsync(roots);
        await calls.RunAsync(
            CopyPaths.OfMirror(mirror),
            [new BeginCopy(fence), .. roots.Select(root => new HoldSubtree(root, ZNodeCaller.Service) { Replaces = replaces })]
        );
    }

    /// <summary>Returns a follower of the held subtrees, which fences all earlier ones.</summary>
    public async Task<TreeFollower> FollowAsync(string mirror)
    {
        ClaimedMirror claim = await ClaimAsync(mirror);

        return new TreeFollower(feed.Tree, calls, claim, znodes => SaveAsync(mirror, claim.Position.Resets, znodes));
    }

    /// <summary>Lets the next follower save the znodes and copy them again.</summary>
    public async Task ResetAsync(string mirror)
    {
        (string copy, Guid writer, TreePosition old) = await ClaimAsync(mirror);
        await calls.RunAsync(
            copy,
            new AdvanceMirror(writer, [], new TreePosition { HighestZxid = old.HighestZxid, Resets = old.Resets + 1 }.ToBytes())
        );
    }

    /// <summary>Returns the stored position according to this silo, or null if the mirror holds nothing.</summary>
    public async Task<TreePosition?> FindAsync(string mirror) =>
        await ReadAsync(CopyPaths.OfMirror(mirror)) is { IsOk: true } reply ? TreePosition.Parse(reply.Data) : null;

    /// <summary>
    /// Makes the subtrees writable, with zxids above the source's. Returns their last position, or null if none was held.
    /// </summary>
    public async Task<TreePosition?> ReleaseAsync(string mirror)
    {
        await calls.SyncAsync();
        while (await FindAsync(mirror) is { } position)
        {
            var highest = new Zxid(position.HighestZxid);
            await (highest == Zxid.Zero ? Task.CompletedTask : calls.ExceedAsync(highest));
            ClaimedMirror claim = await ClaimAsync(mirror);
            // A follower may have reached another epoch of the source meanwhile.
            if (new Zxid(claim.Position.HighestZxid).Epoch == highest.Epoch)
            {
                await calls.RunAsync(claim.Copy, new ReleaseMirror(claim.Writer));
                return claim.Position;
            }
        }
        return null;
    }

    private async Task<ClaimedMirror> ClaimAsync(string mirror)
    {
        (string copy, Guid writer) = (CopyPaths.OfMirror(mirror), Guid.NewGuid());
        await calls.RunAsync(copy, new ClaimMirror(writer));
        return new ClaimedMirror(copy, writer, TreePosition.Parse(Require(await ReadAsync(copy)).Data));
    }

    private async Task EnsureParentsAsync(IEnumerable<string> roots)
    {
        foreach (string path in roots.SelectMany(ZNodePath.AncestorsOf).Distinct())
        {
            Require(await tree.RequestAsync(ZNodeCaller.Service, new CreateOperation(path, null, AclEntry.Open, MayExist: true)));
        }
    }

    // An import is all or nothing, so an existing place is complete.
    private async Task<string> SaveAsync(string mirror, int resets, IReadOnlyList<WholeZNode> znodes)
    {
        string copy = CopyPaths.OfMirror(mirror);
        string place = $"/saved-{mirror}-{Require(await ReadAsync(copy)).Stat!.Value.Czxid}-{resets}";
        if (!(await ReadAsync(place)).IsOk)
        {
            await importer.DuplicateAsync(MoveAsync(place, HeldZNodes.RootsOf(feed.Tree, copy), znodes));
        }
        return place;
    }

    private async IAsyncEnumerable<WholeZNode> MoveAsync(string place, IEnumerable<string> roots, IEnumerable<WholeZNode> znodes)
    {
        foreach (string parent in roots.SelectMany(root => ZNodePath.AncestorsOf(place + root)).Distinct())
        {
            yield return new WholeZNode { Path = parent };
        }
        foreach (WholeZNode[] some in znodes.Chunk(ReadsAtOnce))
        {
            foreach ((WholeZNode znode, ZNodeReply read) in some.Zip(await Task.WhenAll(some.Select(znode => ReadAsync(znode.Path)))))
            {
                // Saved containers and TTL znodes must not expire.
                yield return znode with
                {
                    Path = place + znode.Path,
                    Data = Require(read).Data?.ToArray(),
                    Owner = 0,
                };
            }
        }
    }

    private Task<ZNodeReply> ReadAsync(string path) => tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(path));

    private static ZNodeReply Require(ZNodeReply reply) => reply.IsOk ? reply : throw new CopyRefusedException(reply.Error, reply.Message!);
}
