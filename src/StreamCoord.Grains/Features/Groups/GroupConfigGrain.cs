using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Groups;

/// <summary>Reads and alters one group's configuration. Stateless; the znode version detects concurrent changes.</summary>
[SiloLocalPlacement, GrainType("groupconfig")]
internal sealed partial class GroupConfigGrain(
    GroupConfigStore store,
    ILogger<GroupConfigGrain> logger,
    IEnumerable<IGroupConfigRule> rules,
    IEventLog? events = null
) : Grain, IGroupConfigGrain
{
    private const int AttemptsMax = 10;

    /// <summary>The maximum length of a configurable group's id, so that every client can handle the znode path.</summary>
    private const int IdMax = 1_000;

    private string GroupId => this.GetPrimaryKeyString();

    public Task<GroupConfigReply> Describe() =>
        RunAsync(async () => new GroupConfigReply(ErrorCode.None, null, await store.ReadInForceAsync(GroupId)));

    public Task<GroupConfigReply> Alter(IReadOnlyList<ConfigChange> changes, bool validateOnly) =>
        RunAsync(async () =>
        {
            for (int attempt = 1; attempt <= AttemptsMax; attempt++)
            {
                Zxid read = store.AppliedZxid;
                (IReadOnlyDictionary<string, string> present, ZNodeVersion version) = await store.ReadAsync(GroupId);
                if (TryChange(present, changes, out Dictionary<string, string> changed) is { } refusal)
                {
                    return refusal;
                }
                if (
                    ConfigVersion.Meant is { } meant
                    && !ConfigVersion.AreSame(present, changed)
                    && await store.MayHaveChangedAsync(GroupId, meant)
                )
                {
                    return GroupConfigReply.Refused(ErrorCode.InvalidUpdateVersion, ChangeTickets.RefusalMessage);
                }
                foreach (IGroupConfigRule rule in rules)
                {
                    if (await rule.CheckAsync(GroupId, changes, changed) is { } problem)
                    {
                        return GroupConfigReply.Refused(ErrorCode.InvalidConfig, problem);
                    }
                }
                if (validateOnly || (changed.Count == 0 && !version.Exists) || await store.TryWriteAsync(GroupId, changed, version))
                {
                    if (!validateOnly)
                    {
                        events?.Changed(
                            "Configured",
                            SubjectKinds.Group,
                            GroupId,
                            RecordedEvent.Lines(present),
                            RecordedEvent.Lines(changed)
                        );
                    }
                    return new GroupConfigReply(ErrorCode.None, null, changed) { ConfigZxid = validateOnly ? read : Zxid.Zero };
                }
            }
            return GroupConfigReply.Refused(
                ErrorCode.RequestTimedOut,
                $"The configuration of group '{GroupId}' is being changed concurrently. Try again."
            );
        });

    private GroupConfigReply? TryChange(
        IReadOnlyDictionary<string, string> present,
        IReadOnlyList<ConfigChange> changes,
        out Dictionary<string, string> changed
    )
    {
        changed = new Dictionary<string, string>(present);
        foreach (ConfigChange change in changes)
        {
            if (change.Operation != ConfigOperation.Set)
            {
                return GroupConfigReply.Refused(
                    ErrorCode.InvalidConfig,
                    $"'{change.Name}' is not a list, so APPEND and SUBTRACT are not supported. Use SET."
                );
            }
            changed.Remove(change.Name);
            if (change.Value is { } value)
            {
                changed.Add(change.Name, value.Trim());
            }
        }
        return changes.DistinctBy(change => change.Name).Count() < changes.Count
                ? GroupConfigReply.Refused(ErrorCode.InvalidRequest, "The request changes the same config twice.")
            : store.Definitions.Check(changed) is { } problem ? GroupConfigReply.Refused(ErrorCode.InvalidConfig, problem)
            : null;
    }

    private async Task<GroupConfigReply> RunAsync(Func<Task<GroupConfigReply>> action)
    {
        if (GroupId.Length is 0 or > IdMax)
        {
            return GroupConfigReply.Refused(ErrorCode.InvalidRequest, $"The group id must have 1 to {IdMax} characters.");
        }
        try
        {
            return await action();
        }
        catch (OpaqueConfigException opaque)
        {
            return GroupConfigReply.Refused(ErrorCode.InvalidConfig, opaque.Message);
        }
        catch (TreeRefusedException failure)
        {
            LogFailed(logger, failure, GroupId);
            return GroupConfigReply.Refused(
                ErrorCode.KafkaStorageError,
                $"Could not access the configuration in the znode tree: {failure.Message} Try again."
            );
        }
    }

    [LoggerMessage(2615, LogLevel.Warning, "The configuration of group '{GroupId}' could not be read or written.")]
    private static partial void LogFailed(ILogger logger, Exception failure, string groupId);
}
