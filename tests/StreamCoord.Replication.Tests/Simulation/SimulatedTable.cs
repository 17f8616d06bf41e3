namespace StreamCoord.Replication.Tests.Simulation;

/// <summary>One partition's row.</summary>
internal sealed record SimulatedRow(LeaderEpoch Epoch, NodeId? Leader, InSyncSet InSync, Assignment Assignment)
{
    /// <summary>Whether the replica is still needed.</summary>
    public bool Keeps(ReplicaId replica) => Assignment.Replicas.Contains(replica.Node) || InSync.MayLead(replica);
}

/// <summary>The leadership table. Each statement runs atomically, possibly long after its sender timed out.</summary>
internal sealed class SimulatedTable(SimulatedWorld world, SimulatedRow row)
{
    public const int Node = 0;

    public SimulatedRow Row { get; private set; } = row;

    /// <summary>Changes that were sent and may still arrive.</summary>
    public List<InSyncChange> Underway { get; } = [];

    public int TakeOverCount { get; private set; }

    /// <summary>How many reassignments have reached their target.</summary>
    public int MoveCount { get; private set; }

    public void Read(int from, Action<SimulatedRow> answer) => Ask(from, () => { }, answer);

    public int EligibleElectionCount { get; private set; }

    /// <param name="replica">The claiming replica.</param>
    /// <param name="seen">The row that it has read.</param>
    /// <param name="next">The epoch that it wants.</param>
    /// <param name="answer">Receives the resulting row.</param>
    public void Claim(ReplicaId replica, SimulatedRow seen, LeaderEpoch next, Action<SimulatedRow> answer) =>
        Ask(
            replica.Node.Value,
            () =>
            {
                bool isEligible = Row.InSync.Version == seen.InSync.Version && Row.InSync.Eligible.Contains(replica);
                if (Row.Epoch == seen.Epoch && (Row.InSync.Contains(replica) || isEligible))
                {
                    InSyncSet inSync = isEligible
                        ? Row.InSync.ElectEligible(replica)
                        : Row.InSync with
                        {
                            Version = Row.InSync.Version + 1,
                        };
                    Row = Row with { Epoch = next, Leader = replica.Node, InSync = inSync };
                    TakeOverCount++;
                    EligibleElectionCount += isEligible ? 1 : 0;
                }
            },
            answer
        );

    public void Change(int from, InSyncChange change, Action<SimulatedRow> answer)
    {
        Underway.Add(change);
        Ask(
            from,
            () =>
            {
                if (Row.Epoch == change.Epoch && Row.InSync.Version == change.Version)
                {
                    Row = Row with { InSync = change.Result };
                }
            },
            answer
        );
    }

    /// <summary>Simulates an administrator starting a reassignment.</summary>
    public void Move(Assignment assignment) =>
        Row = Row with { Assignment = assignment, InSync = Row.InSync with { Version = Row.InSync.Version + 1 } };

    /// <summary>Completes a reassignment on the leader's request.</summary>
    public void Assign(int from, long version, Assignment assignment, Action<SimulatedRow> answer) =>
        Ask(
            from,
            () =>
            {
                if (Row.InSync.Version == version)
                {
                    Move(assignment);
                    MoveCount++;
                }
            },
            answer
        );

    private void Ask(int from, Action execute, Action<SimulatedRow> answer) => world.Send(from, Node, () =>
        {
            execute();
            SimulatedRow found = Row;
            world.Send(Node, from, () => answer(found));
        });
}
