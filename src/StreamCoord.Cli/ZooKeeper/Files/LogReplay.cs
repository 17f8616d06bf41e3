using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Cli.ZooKeeper.Files;

/// <summary>Applies the transactions that follow a snapshot, and checks that none is missing. Pure; not thread-safe.</summary>
internal sealed class LogReplay(StoredTree tree, Zxid snapshot)
{
    // A version and a hash, which follow each transaction from ZooKeeper 3.6 on.
    private const int DigestBytes = 12;

    private long _session;
    private long _timeMs;

    /// <summary>The newest transaction in the tree.</summary>
    public Zxid Applied { get; private set; } = snapshot;

    /// <summary>The newest transaction in the logs.</summary>
    public Zxid Logged { get; private set; }

    public long Count { get; private set; }

    /// <exception cref="InvalidDataException">The transaction is unknown or not the next.</exception>
    /// <exception cref="JuteFormatException">It is malformed.</exception>
    public void Apply(ReadOnlySpan<byte> transaction)
    {
        var reader = new JuteReader(transaction);
        (_session, _, Zxid zxid, _timeMs) = (reader.ReadLong(), reader.ReadInt(), reader.ReadZxid(), reader.ReadLong());
        Logged = Zxid.Max(Logged, zxid);
        if (zxid <= Applied)
        {
            return;
        }
        if (zxid.Value != Applied.Value + 1 && zxid.Counter > 1)
        {
            throw new InvalidDataException($"The transactions between {Applied} and {zxid} are in no log.");
        }
        Applied = zxid;
        Count++;
        var type = (OpCode)reader.ReadInt();
        if (type == OpCode.Multi)
        {
            ApplyMulti(reader);
        }
        else
        {
            Apply(type, reader);
        }
    }

    private void ApplyMulti(JuteReader reader)
    {
        List<(OpCode Type, ReadOnlyMemory<byte> Body)> parts = [];
        for (int left = reader.ReadInt(); left > 0; left--)
        {
            parts.Add(((OpCode)reader.ReadInt(), reader.ReadBuffer().GetValueOrDefault()));
        }
        if (parts.TrueForAll(part => part.Type != OpCode.Error))
        {
            parts.ForEach(part => Apply(part.Type, new JuteReader(part.Body.Span)));
        }
    }

    private void Apply(OpCode type, JuteReader reader)
    {
        switch (type)
        {
            case OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl:
                Create(type, reader);
                break;
            case OpCode.Delete or OpCode.DeleteContainer:
                tree.Delete(ReadPath(ref reader), Applied);
                break;
            case OpCode.SetData or OpCode.Reconfig or OpCode.SetAcl:
                if (tree.ZNodes.TryGetValue(ReadPath(ref reader), out WholeZNode? znode))
                {
                    tree.Put(
                        type == OpCode.SetAcl
                            ? znode with
                            {
                                Acl = reader.ReadAcl() ?? AclEntry.Open,
                                Aversion = reader.ReadInt(),
                            }
                            : znode with
                            {
                                Data = reader.ReadBuffer()?.ToArray(),
                                Version = reader.ReadInt(),
                                Mzxid = Applied,
                                MtimeMs = _timeMs,
                            }
                    );
                }
                break;
            case OpCode.CloseSession:
                CloseSession(reader);
                break;
            case OpCode.CreateSession or OpCode.Check or OpCode.Error:
                break;
            default:
                throw new InvalidDataException($"Transaction {Applied} has the type {(int)type}, which ZooKeeper 3.4 to 3.9 do not write.");
        }
    }

    private void Create(OpCode type, JuteReader reader)
    {
        (string path, byte[]? data, IReadOnlyList<AclEntry>? acl) = (
            ReadPath(ref reader),
            reader.ReadBuffer()?.ToArray(),
            reader.ReadAcl()
        );
        bool isEphemeral = type is OpCode.Create or OpCode.Create2 && reader.ReadBoolean();
        int parentChildrenCreated = reader.ReadInt();
        var znode = new WholeZNode
        {
            Path = path,
            Data = data,
            Acl = acl ?? AclEntry.Open,
            Czxid = Applied,
            Mzxid = Applied,
            Pzxid = Applied,
            CtimeMs = _timeMs,
            MtimeMs = _timeMs,
            Owner = type switch
            {
                OpCode.CreateContainer => StoredOwner.Container,
                OpCode.CreateTtl => StoredOwner.OfTtl(reader.ReadLong()),
                _ => isEphemeral ? _session : 0,
            },
        };
        tree.Create(znode, parentChildrenCreated);
    }

    // From 3.6 on, the ephemerals are listed unless that is switched off. A list as short as a digest has one path, and no digest has
    // version 1.
    private void CloseSession(JuteReader reader)
    {
        JuteReader ahead = reader;
        if (reader.RemainingBytes > 0 && (reader.RemainingBytes != DigestBytes || ahead.ReadInt() == 1))
        {
            foreach (string path in reader.ReadStrings() ?? [])
            {
                tree.Delete(path, Applied);
            }
        }
        tree.CloseSession(_session, Applied);
    }

    private static string ReadPath(ref JuteReader reader) => reader.ReadString() ?? throw new JuteFormatException("A path is null.");
}
