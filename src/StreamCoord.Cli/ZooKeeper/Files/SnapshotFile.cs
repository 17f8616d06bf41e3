using System.IO.Compression;
using StreamCoord.Coordination;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Cli.ZooKeeper.Files;

/// <summary>Reads a ZooKeeper snapshot: its sessions, a table of ACLs, the znodes and a checksum.</summary>
internal static class SnapshotFile
{
    private const long OpenAclKey = -1;

    /// <exception cref="InvalidDataException">The file is damaged or unfinished.</exception>
    public static StoredTree Read(Stream file, string extension, CancellationToken stop)
    {
        using Stream? unzipped = extension == ".gz" ? new GZipStream(file, CompressionMode.Decompress, leaveOpen: true) : null;
        var input = new JuteInput((unzipped ?? file).Read);
        return Read(extension == ".snappy" ? new JuteInput(new SnappyBlocks(input).Read) : input, stop);
    }

    private static StoredTree Read(JuteInput input, CancellationToken stop)
    {
        input.ReadHeader("ZKSN"u8);
        for (int sessions = input.ReadInt(); sessions > 0; sessions--)
        {
            input.Take(sizeof(long) + sizeof(int));
        }
        Dictionary<long, IReadOnlyList<AclEntry>> acls = ReadAcls(input);
        var tree = new StoredTree();
        // The root has the empty path, and "/" ends the list.
        while (input.ReadString() is not "/" and var path)
        {
            stop.ThrowIfCancellationRequested();
            tree.Put(
                new WholeZNode
                {
                    Path = path.Length == 0 ? ZNodePath.Root : path,
                    Data = input.ReadBuffer(),
                    Acl = acls.GetValueOrDefault(input.ReadLong(), StoredTree.UnknownAcl),
                    Czxid = new Zxid(input.ReadLong()),
                    Mzxid = new Zxid(input.ReadLong()),
                    CtimeMs = input.ReadLong(),
                    MtimeMs = input.ReadLong(),
                    Version = input.ReadInt(),
                    ChildrenCreated = input.ReadInt(),
                    Aversion = input.ReadInt(),
                    Owner = StoredOwner.Upgrade(input.ReadLong()),
                    Pzxid = new Zxid(input.ReadLong()),
                }
            );
        }
        uint checksum = input.Checksum;
        return input.ReadLong() == checksum ? tree : throw new InvalidDataException("Its checksum is wrong.");
    }

    private static Dictionary<long, IReadOnlyList<AclEntry>> ReadAcls(JuteInput input)
    {
        Dictionary<long, IReadOnlyList<AclEntry>> acls = new() { [OpenAclKey] = AclEntry.Open };
        for (int lists = input.ReadInt(); lists > 0; lists--)
        {
            long key = input.ReadLong();
            List<AclEntry> acl = [];
            for (int entries = input.ReadInt(); entries > 0; entries--)
            {
                acl.Add(new AclEntry((ZNodePermissions)input.ReadInt(), input.ReadString(), input.ReadString()));
            }
            acls[key] = acl.SequenceEqual(AclEntry.Open) ? AclEntry.Open : acl;
        }
        return acls;
    }
}
