using StreamCoord.Coordination.Tree;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Copies;

/// <summary>
/// Writes copied changes into one transaction. Unlike a client's write, a change leaves the counters of its parent alone, because those are
/// copied too. Used under the tree's lock.
/// </summary>
internal sealed class CopyWriter(PendingTree pending, TransactionEmitter emit, AclTable acls, Zxid zxid)
{
    public void Write(CopiedChange change)
    {
        string path = change.Path;
        switch (change, pending.Find(path))
        {
            case (WholeZNode znode, var found):
                Put(znode, found);
                break;
            case (CopiedAcl acl, { } found):
                pending.Touch(path, found, zxid).Image = found.Image with { Acl = acls.Intern(acl.Acl), Aversion = acl.Aversion };
                emit.Acl(path, zxid, acl.Acl, acl.Aversion);
                break;
            case (CopiedCounters counters, { } found):
                SetCounters(path, found, new ChildCounters(counters.ChildrenCreated, counters.Pzxid));
                break;
            case (CopiedDeletion, { ChildCount: > 0 }):
                throw new CopyRefusedException(ZNodeError.NotEmpty, $"{path} has children that the source does not have.");
            case (CopiedDeletion, { } found):
                emit.Deleted(path, zxid, found);
                pending.Touch(path, found, zxid).Exists = false;
                TouchParent(path).ChildCount--;
                break;
        }
    }

    /// <summary>Records in a znode of this tree that its children have changed.</summary>
    public void CountChildren(string path, int created, int sequenceMin = int.MinValue)
    {
        PendingNode node = pending.Find(path)!;
        int counter = Wrapping.CountChildren(node.Counters.Cversion, created);
        SetCounters(path, node, new ChildCounters(Wrapping.IsSequenceUsedUp(counter) ? counter : Math.Max(counter, sequenceMin), zxid));
    }

    /// <summary>Creates one of the znodes that record a copy.</summary>
    public void CreateOwn(string path)
    {
        Write(
            new WholeZNode
            {
                Path = path,
                Acl = AclEntry.ReadOnly,
                Czxid = zxid,
                Mzxid = zxid,
                Pzxid = zxid,
                CtimeMs = emit.NowMs,
                MtimeMs = emit.NowMs,
            }
        );
        CountChildren(ZNodePath.ParentOf(path).ToString(), 1);
    }

    /// <summary>Sets the data of one of the znodes that record a copy.</summary>
    public void SetOwn(string path, byte[] data)
    {
        PendingNode node = pending.Touch(path, pending.Find(path), zxid);
        node.Image = node.Image with
        {
            Mzxid = zxid,
            MtimeMs = emit.NowMs,
            Version = Wrapping.NextVersion(node.Image.Version),
            DataLength = data.Length,
        };
        emit.Node(path, zxid, node.Image, data);
    }

    /// <summary>Deletes one of the znodes that record a copy.</summary>
    public void DeleteOwn(string path)
    {
        Write(new CopiedDeletion { Path = path });
        CountChildren(ZNodePath.ParentOf(path).ToString(), 0);
    }

    private void Put(WholeZNode znode, PendingNode? found)
    {
        if (found is not null && found.Image.Czxid != znode.Czxid)
        {
            throw new CopyRefusedException(ZNodeError.NodeExists, $"{znode.Path} was already copied with another czxid.");
        }
        PendingNode node = pending.Touch(znode.Path, found, zxid);
        if (found is null)
        {
            TouchParent(znode.Path).ChildCount++;
            (node.Exists, node.ChildCount, node.Counters) = (true, 0, new ChildCounters(0, znode.Czxid));
        }
        node.Image = new NodeImage(
            znode.Czxid,
            znode.Mzxid,
            znode.CtimeMs,
            znode.MtimeMs,
            znode.Version,
            znode.Aversion,
            new NodeOwner(znode.Owner),
            acls.Intern(znode.Acl),
            znode.Data?.Length ?? -1
        );
        emit.Node(znode.Path, zxid, node.Image, znode.Data, isCopiedBirth: found is null);
        if (!znode.KeepsCounters)
        {
            SetCounters(znode.Path, node, new ChildCounters(znode.ChildrenCreated, znode.Pzxid));
        }
    }

    private void SetCounters(string path, PendingNode node, ChildCounters counters)
    {
        if (node.Counters == counters)
        {
            return;
        }
        pending.Touch(path, node, zxid).Counters = counters;
        emit.Counters(path, zxid, counters);
        if (!node.HasCountersRecord)
        {
            // The counters have returned to their initial values, so the znode's deletion will not remove this record.
            emit.CountersDeleted(path);
        }
    }

    private PendingNode TouchParent(string path)
    {
        string parentPath = ZNodePath.ParentOf(path).ToString();
        return pending.Find(parentPath) is { Image.Owner.IsEphemeral: false } parent
            ? pending.Touch(parentPath, parent, zxid)
            : throw CopyRules.NoParent(path);
    }
}
