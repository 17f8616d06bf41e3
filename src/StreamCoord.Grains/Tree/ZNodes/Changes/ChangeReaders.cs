using StreamCoord.Coordination.Acls;
using StreamCoord.Coordination.Tree;
using StreamCoord.Events;
using StreamCoord.Problems;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Changes;

/// <summary>
/// Decides as whom a change topic reads znodes. A feed that ran without a grant would skip an owned subtree's changes for good, so it
/// waits for one instead. Thread-safe.
/// </summary>
internal sealed class ChangeReaders(TreeFeed feed, ServiceZNodeGuard guard, Func<TopicId, string?> findName)
{
    private static readonly ProblemKind Waiting = new("change-topic-not-shared", SubjectKinds.Topic, "The topic receives no changes.")
    {
        HasNames = true,
    };

    /// <summary>Returns the reader, or null while the feed must not run. The problem says what an operator can do about it.</summary>
    public (ZNodeCaller? Reader, ClusterProblem? Problem) Find(TopicId topicId, string path, bool isRunning)
    {
        if (guard.Subtrees is not { } subtrees)
        {
            return (ZNodeCaller.Anonymous, null);
        }
        if (findName(topicId) is not { } topic || !feed.Loaded.IsCompletedSuccessfully)
        {
            return (null, null);
        }
        (ZNodeCaller reader, string top) = (SubtreeGuard.CallerOf(topic), SubtreeOwners.TopOf(path).ToString());
        if (!subtrees.CanBeOwned(top) || subtrees.IsGranted(reader.Identities, top, ZNodePermissions.Read))
        {
            return (reader, null);
        }
        IReadOnlyList<AclEntry>? acl;
        lock (feed.Tree.Gate)
        {
            acl = ReadRules.TryRead(feed.Tree, ZNodeCaller.Service, new GetAclOperation(top), out _)!.Acl;
        }
        // A missing subtree will have an owner, but a running feed still has to write its deletion.
        return (acl is null ? isRunning : SubtreeOwners.NameIn(acl) is null)
            ? (reader, null)
            : (
                null,
                Waiting.Of(
                    topic,
                    $"The change topic '{topic}' needs a grant for the subtree {top}. Its readers will then see those znodes.",
                    subtrees.CommandFor(reader.Identities, top, ZNodePermissions.Read)
                )
            );
    }
}
