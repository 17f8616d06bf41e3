using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Groups;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Kafka.Shares;

/// <summary>This broker's share sessions. A member's records are released when its session ends. Thread-safe.</summary>
internal sealed class ShareSessions(ISharePartitions partitions, GroupOptions options)
{
    public const int Opening = 0;
    public const int Closing = -1;

    private const int PartitionsMax = 10_000;

    // Guards _sessions and their contents.
    private readonly Lock _lock = new();
    private readonly Dictionary<(string GroupId, string MemberId), ShareSession> _sessions = [];

    /// <summary>Checks a request and uses up its epoch. Returns its session, or null and the error.</summary>
    public ShareSession? Enter(string? groupId, string? memberId, int epoch, KafkaRequestContext context, out GroupReply refusal)
    {
        refusal =
            ShareIds.Check(groupId, memberId) is { } problem ? new(ErrorCode.InvalidRequest, problem)
            : context.Access.AllowsGroup(AclOperation.Read, groupId!) ? GroupReply.Done
            : new(ErrorCode.GroupAuthorizationFailed, Access.Refusal(AclOperation.Read));
        if (refusal.Error != ErrorCode.None)
        {
            return null;
        }
        lock (_lock)
        {
            ShareSession? session = _sessions.GetValueOrDefault((groupId!, memberId!));
            refusal = Check(session, epoch);
            if (refusal.Error != ErrorCode.None)
            {
                return null;
            }
            if (epoch == Opening)
            {
                context.Client.IsShareConsumer = true;
                session?.Disconnection.Unregister();
                _sessions[(groupId!, memberId!)] = session = new ShareSession(groupId!, memberId!) { Used = session?.Used ?? [] };
                session.Disconnection = context.Stopping.UnsafeRegister(state => CloseAsync((ShareSession)state!).Ignore(), session);
            }
            session!.NextEpoch = epoch == int.MaxValue ? 1 : epoch + 1;
            return session;
        }
    }

    /// <summary>Changes a session's partitions and returns them; null if they would be too many.</summary>
    public ShareKey[]? Update(ShareSession session, IReadOnlyCollection<ShareKey> added, IEnumerable<ShareKey> forgotten)
    {
        lock (_lock)
        {
            if (session.Partitions.Count + added.Count(key => !session.Partitions.Contains(key)) > PartitionsMax)
            {
                return null;
            }
            session.Partitions.UnionWith(added);
            session.Partitions.ExceptWith(forgotten);
            return [.. session.Partitions];
        }
    }

    /// <summary>Notes where a member got records. Releases them if its session has ended during the fetch.</summary>
    public Task NoteAsync(ShareSession session, IEnumerable<SharePartitionId> used)
    {
        lock (_lock)
        {
            if (_sessions.TryGetValue((session.GroupId, session.MemberId), out ShareSession? current))
            {
                current.Used.UnionWith(used);
                return Task.CompletedTask;
            }
        }
        return partitions.ReleaseAsync(session.GroupId, used, session.MemberId);
    }

    public Task CloseAsync(ShareSession session)
    {
        lock (_lock)
        {
            if (_sessions.GetValueOrDefault((session.GroupId, session.MemberId)) != session)
            {
                return Task.CompletedTask;
            }
            _sessions.Remove((session.GroupId, session.MemberId));
            session.Disconnection.Unregister();
        }
        return partitions.ReleaseAsync(session.GroupId, session.Used, session.MemberId);
    }

    private GroupReply Check(ShareSession? session, int epoch) =>
        (session, epoch) switch
        {
            (null, Opening) when _sessions.Count >= options.Shares.SessionsMax => new(
                ErrorCode.ShareSessionLimitReached,
                "The broker has as many share sessions as Shares:SessionsMax allows."
            ),
            (null, not Opening) => new(ErrorCode.ShareSessionNotFound, "The member has no share session. Open one with epoch 0."),
            (not null, not (Opening or Closing)) when epoch != session.NextEpoch => new(
                ErrorCode.InvalidShareSessionEpoch,
                $"The share session expects epoch {session.NextEpoch}."
            ),
            _ => GroupReply.Done,
        };
}
