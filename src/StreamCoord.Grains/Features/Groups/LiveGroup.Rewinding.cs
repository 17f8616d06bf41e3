using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups;
using StreamCoord.Groups.Offsets;

namespace StreamCoord.Grains.Groups;

// Moves the group back in the partitions that have given up history. See OffsetHistories.
internal sealed partial class LiveGroup
{
    // One attempt runs at a time, and concurrent requests wait for it.
    private Task _rewinding = Task.CompletedTask;

    /// <summary>
    /// Corrects the group's offsets, if one of these partitions, or any, needs it. What cannot be corrected now is left for the next call.
    /// </summary>
    public async ValueTask TryRewindAsync(IEnumerable<TopicPartition>? partitions = null)
    {
        if (_around.Histories.FindOutdated(_stored, partitions).Count > 0)
        {
            await (_rewinding.IsCompleted ? _rewinding = RewindAllAsync() : _rewinding);
        }
    }

    /// <summary>Like <see cref="TryRewindAsync"/>, for a request that must not use or replace an outdated offset.</summary>
    /// <exception cref="CoordinatorUnavailableException">One of the offsets is still outdated.</exception>
    public async ValueTask RewindAsync(IReadOnlyList<TopicPartition>? partitions)
    {
        if (_around.Histories.FindOutdated(_stored, partitions) is not [var first, ..])
        {
            return;
        }
        await TryRewindAsync(partitions);
        if (IsClosed || _around.Histories.FindOutdated(_stored, partitions).Count > 0)
        {
            throw new CoordinatorUnavailableException(
                ErrorCode.CoordinatorLoadInProgress,
                $"Group '{_group.GroupId}' waits for the leaders of partitions that may have lost records, such as {first.Key}. Try again."
            );
        }
    }

    /// <summary>Keeps a member from committing a position that it may have reached by skipping new records.</summary>
    /// <exception cref="CoordinatorUnavailableException">It must retry, or abort its transaction.</exception>
    public async ValueTask CheckHistoryAsync(CommitOffsetsRequest request)
    {
        TopicPartition[] partitions = [.. request.Offsets.Select(offset => offset.Partition)];
        await RewindAsync(partitions);
        if (_around.Histories.HasOutdatedTransaction(_stored, partitions))
        {
            throw new CoordinatorUnavailableException(
                ErrorCode.IllegalGeneration,
                $"A partition has lost records during an open transaction of group '{_group.GroupId}'. Abort it, and join the group again."
            );
        }
    }

    private async Task RewindAllAsync()
    {
        IReadOnlyList<KeyValuePair<TopicPartition, CommittedOffset>> asked = _around.Histories.FindOutdated(_stored);
        CommittedOffset?[] answers = await Task.WhenAll(asked.Select(each => _around.Histories.TryRewindAsync(each.Key, each.Value)));
        // A correction must not replace what was committed or deleted meanwhile.
        Dictionary<TopicPartition, CommittedOffset> outdated = _around.Histories.FindOutdated(_stored).ToDictionary();
        HashSet<TopicPartition> committing = [.. _committing.SelectMany(offsets => offsets).Select(offset => offset.Key)];
        KeyValuePair<TopicPartition, CommittedOffset?>[] rewound =
        [
            .. from each in asked.Zip(answers)
            let partition = each.First.Key
            where each.Second is not null && outdated.GetValueOrDefault(partition) == each.First.Value && !committing.Contains(partition)
            select KeyValuePair.Create<TopicPartition, CommittedOffset?>(partition, each.Second),
        ];
        if (rewound.Length == 0 || _deletionsInFlight > 0 || IsClosed || _group.State == GroupState.Dead)
        {
            return;
        }
        // A member may have read beyond its commit. It leaves first, because the correction removes the only sign that it must.
        if (_stored.ListMembers(onlyClassic: false) is [_, ..] members)
        {
            _ = LeaveAsync(members);
        }
        foreach ((TopicPartition partition, CommittedOffset? kept) in rewound.Where(each => each.Value!.Offset < outdated[each.Key].Offset))
        {
            LogRewinds(_logger, _group.GroupId, outdated[partition].Offset, kept!.Offset, partition);
        }
        await Task.WhenAll(
            from batch in CoordinatorLog.Split(_offsets.Records(rewound))
            let offsets = rewound[batch]
            select WriteCommitAsync(offsets, records => _term.AppendAsync(records, at => _offsets.Apply(offsets, at)))
        );
    }

    [LoggerMessage(
        2619,
        LogLevel.Warning,
        "Group {GroupId} moves back from offset {From} to {To} of {Partition}, because the records in between were given up, "
            + "and new ones get their offsets."
    )]
    private static partial void LogRewinds(ILogger logger, string groupId, Offset from, Offset to, TopicPartition partition);
}
