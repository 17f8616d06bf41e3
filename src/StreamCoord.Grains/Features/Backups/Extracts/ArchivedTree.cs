using StreamCoord.Coordination;
using StreamCoord.Coordination.Copies;
using StreamCoord.Grains.Leadership;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.Backups;

/// <summary>Some znodes of a backup, without ephemeral ones and those of unfinished imports. Pure; not thread-safe.</summary>
internal sealed class ArchivedTree(Func<string, bool> isWanted, long bytesMax)
{
    private readonly SourceImage _image = SourceImage.OfPaths(
        path => path is ZNodePath.Root or ServiceRoot.PointerPath || isWanted(path),
        bytesMax
    );

    /// <summary>The znodes by path. Read it only after the last file.</summary>
    public IReadOnlyDictionary<string, WholeZNode> ByPath =>
        field ??= _image.ChangesFrom([]).Cast<WholeZNode>().ToDictionary(znode => znode.Path);

    /// <summary>Where the original cluster kept its own znodes. Read it only after the last file.</summary>
    public ServiceRoot Service => ServiceRoot.FromPointer(ByPath.GetValueOrDefault(ServiceRoot.PointerPath)?.Data);

    /// <summary>Takes the archive's files in their order.</summary>
    /// <exception cref="CopyRefusedException">The znodes have outgrown their memory.</exception>
    public void Take(string file, ReadOnlyMemory<byte> content)
    {
        // Only the final state matters, so a whole segment can count as one transaction.
        var changes = new SourceTransaction(subtrees: null, Offset.None, Offset.None);
        ArchivedLog.Read(TreePartition.TopicId, file, content.Span, changes.Add);
        _image.Apply(changes);
    }
}
