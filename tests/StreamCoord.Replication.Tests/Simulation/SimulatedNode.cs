namespace StreamCoord.Replication.Tests.Simulation;

/// <summary>A silo with one replica. It runs the replication rules on an unreliable disk, clock and network.</summary>
internal sealed class SimulatedNode
{
    private const double TickMs = 10;
    private const double CallTimeoutMs = 120;
    private const int PushBatchesMax = 20;

    private readonly SimulatedWorld _world;
    private readonly SimulatedTable _table;
    private readonly CommitChecker _checker;
    private readonly IReadOnlyDictionary<NodeId, SimulatedNode> _nodes;
    private readonly ReplicationOptions _options;
    private readonly double _clockRate;
    private readonly Queue<Action> _pushes = [];
    private readonly List<Offset> _unanswered = [];
    private SharedLeases _leases;
    private LeaseGrants _grants;
    private ReplicaId _self;
    private LeaderReplica? _leader;
    private FollowerReplica? _follower;
    private (LeaderEpoch Expected, LeaderEpoch Next)? _claim;
    private long? _servesFromMs;
    private SimulatedRow? _row;
    private bool _isDropping;
    private long _resignedUntilMs = long.MaxValue;
    private int _life;
    private long _frozenUntilMicroseconds;
    private long _tableBusyUntilMs;
    private long _nextValue;
    private bool _isHandlingPush;
    private bool _isComparing;

    // The commit mark on the disk, which lags behind the one in memory.
    private CommitMark _savedMark = CommitMark.None;

    public SimulatedNode(
        int number,
        SimulatedWorld world,
        SimulatedTable table,
        CommitChecker checker,
        IReadOnlyDictionary<NodeId, SimulatedNode> nodes,
        ReplicationOptions options
    )
    {
        (_world, _table, _checker, _nodes, _options) = (world, table, checker, nodes, options);
        (_self, _leases, _grants) = (FirstReplica(number), new SharedLeases(options), new LeaseGrants(options));
        _clockRate = 0.99 + (world.Random.NextDouble() * 0.02);
        _nextValue = number * 1_000_000L;
    }

    public SimulatedLog Log { get; private set; } = new();

    public ReplicaId Self => _self;

    public bool IsUp { get; private set; }

    public bool IsFrozen => _world.NowMicroseconds < _frozenUntilMicroseconds;

    /// <summary>The nodes that this node suspects are dead.</summary>
    public HashSet<NodeId> Suspects { get; } = [];

    public LeaderReplica? Leader => _leader;

    /// <summary>The reads that were served under shared leases.</summary>
    public int IdleReadCount { get; private set; }

    /// <summary>How often it gave up an epoch after comparing logs.</summary>
    public int WithdrawalCount { get; private set; }

    private CommitMark Committed => _leader?.Committed ?? _follower?.Committed ?? _savedMark;

    private long NowMs => (long)(_world.NowMicroseconds * _clockRate / 1_000);

    public static ReplicaId FirstReplica(int number) => new(new NodeId(number), new Incarnation(new Guid(number, 0, 0, new byte[8])));

    public void Start()
    {
        IsUp = true;
        _life++;
        _tableBusyUntilMs = 0;
        (_leases, _grants) = (new SharedLeases(_options), new LeaseGrants(_options));
        Tick();
    }

    /// <summary>Simulates kill -9, or a power failure that loses unflushed data.</summary>
    public void Crash(bool isPowerFailure)
    {
        (IsUp, _leader, _follower, _claim, _row, _isHandlingPush, _isDropping, _servesFromMs) = (
            false,
            null,
            null,
            null,
            null,
            false,
            false,
            null
        );
        _isComparing = false;
        _pushes.Clear();
        _unanswered.Clear();
        if (isPowerFailure)
        {
            Log.FailPower(_world.Random);
        }
    }

    /// <summary>Simulates SIGSTOP: all work is deferred while the clock keeps running.</summary>
    public void Freeze(double ms) => _frozenUntilMicroseconds = _world.NowMicroseconds + (long)(ms * 1_000);

    /// <summary>Replaces the disk with an empty one.</summary>
    public void Wipe()
    {
        (Log, _savedMark) = (new SimulatedLog(), CommitMark.None);
        _self = _self with
        {
            Incarnation = new Incarnation(new Guid(_self.Node.Value, 0, 0, BitConverter.GetBytes(_world.NowMicroseconds))),
        };
    }

    /// <summary>Copies the disk, as a volume snapshot does.</summary>
    public SimulatedSnapshot TakeSnapshot() => new(_self, Log.Copy(), _savedMark);

    /// <summary>Puts a copy back: of the whole disk, or of the log alone.</summary>
    public void Restore(SimulatedSnapshot snapshot, bool isWhole) =>
        (Log, _savedMark) = (snapshot.Log.Copy(), isWhole ? snapshot.Mark : _savedMark);

    /// <summary>Simulates the periodic checkpoint of high watermarks.</summary>
    public void SaveMark() => Run(() => _savedMark = Committed);

    /// <summary>Simulates a client write.</summary>
    public void Append() =>
        Run(() =>
        {
            if (_leader is not { IsDeposed: false } leader)
            {
                return;
            }
            var values = new long[_world.Random.Next(1, 4)];
            for (int i = 0; i < values.Length; i++)
            {
                values[i] = _nextValue++;
            }
            var batch = new SimulatedBatch(new BatchMark(Log.EndOffset, Log.EndOffset + values.Length, leader.Epoch), values);
            _checker.Writes(batch);
            Log.Append(batch);
            _unanswered.Add(batch.Mark.NextOffset);
            Changed(leader);
            Later(_world.Random.NextDouble() * 4, () =>
            {
                Log.Flush();
                Changed(leader);
            });
        });

    /// <summary>Simulates a client read.</summary>
    public void Read() =>
        Run(() =>
        {
            if (_leader is { } leader && leader.HoldsLease(NowMs) && leader.HighWatermark != Offset.None)
            {
                _checker.Reads(Log, leader.HighWatermark);
                IdleReadCount += leader.Peers.Count > 0 && leader.IsIdle(NowMs) ? 1 : 0;
            }
        });

    /// <summary>Simulates retention, an upload to the tier, or the deletion of uploaded records from the disk.</summary>
    public void Trim() =>
        Run(() =>
        {
            if (_leader is { } leader && leader.HighWatermark > Log.StartOffset)
            {
                _checker.Compare(Log, leader.HighWatermark);
                Offset end = Log.StartOffset + _world.Random.Next((int)(leader.HighWatermark - Log.StartOffset)) + 1;
                if (_world.Chance(50))
                {
                    _checker.DeletedTo = Offset.Max(_checker.DeletedTo, end);
                    Log.BeginAt(end, end);
                }
                else
                {
                    _checker.UploadedTo = Offset.Max(_checker.UploadedTo, Log.TieredEnd = Log.Read(end + -1, 1)[0].Mark.NextOffset);
                }
            }
            if (Log.StartOffset < Log.TieredEnd && Log.TieredEnd <= Log.EndOffset && _world.Chance(50))
            {
                Log.BeginAt(Log.TieredEnd, Log.ReadableStart);
            }
        });

    /// <summary>Transfers leadership, shuts down cleanly and restarts.</summary>
    public void ShutDown() =>
        Run(() =>
        {
            if (_leader is { IsDeposed: false } leader && leader.FindSuccessor() is { } successor)
            {
                leader.Resign();
                Later(50, () =>
                {
                    Crash(isPowerFailure: false);
                    _world.After(50, Start);
                });
                _world.Send(_self.Node.Value, successor.Node.Value, () => _nodes[successor.Node].Released(leader.Epoch, _self.Node));
            }
        });

    public override string ToString() =>
        $"node {_self.Node}: {(IsUp ? IsFrozen ? "frozen" : "up" : "down")}, "
        + $"log {Log.StartOffset}..{Log.EndOffset} flushed {Log.FlushedOffset}, "
        + (
            _leader is { } leader
                ? $"leads {leader.Epoch} hw {leader.HighWatermark} lease {leader.HoldsLease(NowMs)} deposed {leader.IsDeposed} in sync "
                    + $"[{string.Join(',', leader.InSync.Members)}] pending {leader.Pending}"
            : _follower is { } follower ? $"follows {follower.Epoch} hw {follower.HighWatermark} claims {_claim}"
            : "has no role"
        )
        + $", suspects [{string.Join(',', Suspects)}]";

    // The notified node tries to take over, whether or not the previous leader is alive.
    private void Released(LeaderEpoch epoch, NodeId? dead) =>
        Run(() =>
        {
            if (_follower is { } follower)
            {
                follower.Released(epoch);
                _ = dead is { } node && Suspects.Add(node);
            }
        });

    private void Tick()
    {
        int life = _life;
        Run(() =>
        {
            Work();
            _world.After(TickMs * (0.5 + _world.Random.NextDouble()), () =>
            {
                if (life == _life)
                {
                    Tick();
                }
            });
        });
    }

    // Runs in every role, because a silo renews its shared leases for its other partitions too.
    private void RenewSharedLeases()
    {
        _leases.RemoveEnded(NowMs);
        _grants.RemoveEnded(NowMs);
        foreach (SharedLease lease in _leases.TakeDue(NowMs))
        {
            (long sentMs, SimulatedNode other) = (NowMs, _nodes[lease.Node]);
            _world.Send(_self.Node.Value, lease.Node.Value, () => other.Run(() =>
                {
                    bool isRenewed = other._grants.TryRenew(lease.Grant, other.NowMs);
                    _world.Send(lease.Node.Value, _self.Node.Value, () => Run(isRenewed ? () => lease.Confirm(sentMs) : lease.End));
                }));
        }
    }

    private void Work()
    {
        RenewSharedLeases();
        if (_leader is { } leader)
        {
            Lead(leader);
        }
        else if (NowMs >= _tableBusyUntilMs)
        {
            AskTable(answer => _table.Read(_self.Node.Value, answer), _isDropping ? Dropped : Look);
        }
    }

    private void Lead(LeaderReplica leader)
    {
        if (leader.IsDeposed || NowMs >= _resignedUntilMs)
        {
            StepDown(leader);
            return;
        }
        if (!_row!.Assignment.Replicas.Take(_options.InSyncMax).Contains(_self.Node))
        {
            Leave(leader);
        }
        Assert.False(
            leader.HoldsLease(NowMs) && _nodes.Values.Any(other => other.Succeeds(leader)),
            $"The leader of epoch {leader.Epoch} holds its lease while another replica takes over."
        );
        // A silo does not run an idle leader's periodic work.
        Assert.True(!leader.IsIdle(NowMs) || (leader.FindDue(NowMs).Count == 0 && leader.ProposeChange(NowMs) is null));
        foreach (NodeId node in leader.Peers)
        {
            if (Suspects.Contains(node))
            {
                leader.Unreachable(node);
            }
            if (int.IsEvenInteger(node.Value))
            {
                leader.ReadFrom(node);
            }
            while (leader.PlanPush(node, NowMs) is { } plan)
            {
                Push(leader, plan);
            }
        }
        if (NowMs >= _tableBusyUntilMs && leader.ProposeChange(NowMs) is { } change)
        {
            long sentMs = NowMs;
            AskTable(answer => _table.Change(_self.Node.Value, change, answer), row => See(leader, row, sentMs));
        }
        else if (
            NowMs >= _tableBusyUntilMs
            && _row.InSync.Version == leader.InSync.Version
            && _row.Assignment.IsReached(leader.InSync, _options.InSyncMax)
        )
        {
            long sentMs = NowMs;
            AskTable(
                answer => _table.Assign(_self.Node.Value, leader.InSync.Version, _row.Assignment.Finish(), answer),
                row => See(leader, row, sentMs)
            );
        }
        else if (NowMs >= _tableBusyUntilMs && _world.Chance(leader.HasEligible ? 50 : 10))
        {
            long sentMs = NowMs;
            AskTable(answer => _table.Read(_self.Node.Value, answer), row => See(leader, row, sentMs));
        }
    }

    private bool Succeeds(LeaderReplica leader) =>
        _leader?.Epoch > leader.Epoch || (_follower is { IsTakingOver: true } && leader.InSync.Contains(_self));

    private void See(LeaderReplica leader, SimulatedRow row, long sentMs)
    {
        Note(row);
        if (row.Epoch == leader.Epoch)
        {
            leader.TableConfirms(sentMs);
        }
        leader.TableSays(_row!.Epoch, _row.InSync);
        leader.ReplicateTo(_row.Assignment.Replicas, NowMs);
    }

    private void Note(SimulatedRow row) => _row = row.InSync.Version >= (_row?.InSync.Version ?? 0) ? row : _row;

    // The replica is being reassigned, so it transfers leadership before it is removed.
    private void Leave(LeaderReplica leader)
    {
        if (_resignedUntilMs == long.MaxValue && leader.FindSuccessor() is { } successor)
        {
            leader.Resign();
            _resignedUntilMs = NowMs + (long)CallTimeoutMs;
            _world.Send(_self.Node.Value, successor.Node.Value, () => _nodes[successor.Node].Released(leader.Epoch, null));
        }
    }

    private void Push(LeaderReplica leader, PushPlan plan)
    {
        List<SimulatedBatch> batches = plan.HasBatches ? Log.Read(plan.From, PushBatchesMax) : [];
        Push push = leader.Send(plan, [.. batches.Select(batch => batch.Mark)], NowMs);
        bool isSettled = false;
        Call(_nodes[plan.Node], other => other.Receive(_self.Node, push, batches, reply => Run(() =>
                {
                    if (_leader == leader && !isSettled)
                    {
                        isSettled = true;
                        leader.PushAnswered(plan, reply, NowMs);
                        Changed(leader);
                    }
                })));
        Later(CallTimeoutMs, () =>
        {
            if (_leader == leader && !isSettled)
            {
                isSettled = true;
                leader.PushFailed(plan, NowMs);
            }
        });
    }

    // A message is addressed to one process, so a restarted node does not get it.
    private void Call(SimulatedNode other, Action<SimulatedNode> deliver)
    {
        int life = other._life;
        _world.Send(_self.Node.Value, other._self.Node.Value, () => other.Run(() =>
            {
                if (life == other._life)
                {
                    deliver(other);
                }
            }));
    }

    private void Receive(NodeId from, Push push, List<SimulatedBatch> batches, Action<PushReply> answer) =>
        Run(() =>
        {
            if (_isDropping)
            {
                return;
            }
            if (_leader is { } leader && push.Epoch > leader.Epoch)
            {
                StepDown(leader);
            }
            _pushes.Enqueue(() => Follow(push, batches, reply => _world.Send(_self.Node.Value, from.Value, () => answer(reply))));
            NextPush();
        });

    private void NextPush()
    {
        if (!_isHandlingPush && _pushes.TryDequeue(out Action? next))
        {
            next();
        }
    }

    // Each push is validated, applied and answered before the next. A crash can occur between these steps.
    private void Follow(Push push, List<SimulatedBatch> batches, Action<PushReply> answer)
    {
        if (_follower is not { } follower)
        {
            LeaderEpoch epoch = _leader?.Epoch ?? LeaderEpoch.Unknown;
            answer(
                new PushReply(
                    PushOutcome.Fenced,
                    _self,
                    epoch,
                    push.Number,
                    push.SentAtMs,
                    Offset.None,
                    Log.EndOffset,
                    Offset.None,
                    LeaderEpoch.Unknown
                )
            );
            NextPush();
            return;
        }
        _isHandlingPush = true;
        PushVerdict verdict = follower.Judge(push, NowMs);
        Assert.False(follower.IsContesting, "A leader lacks committed records.");
        bool isRefused = verdict.Outcome == PushOutcome.Accepted && _world.IsFaulty && _world.Chance(2);
        if (!isRefused)
        {
            CarryOut(push, verdict, batches);
        }
        Later(_world.Random.NextDouble() * 2, () =>
        {
            if (_options.CountsFlushed && _world.Chance(80))
            {
                Log.Flush();
            }
            _isHandlingPush = false;
            if (_follower == follower)
            {
                PushReply reply = isRefused ? follower.AnswerRefused(push) : follower.Answer(push, verdict);
                Offset deletedTo = Offset.Min(push.StartOffset, follower.HighWatermark);
                if (reply.Outcome == PushOutcome.Accepted && deletedTo > Log.ReadableStart)
                {
                    Log.BeginAt(deletedTo, deletedTo);
                }
                Log.TieredEnd =
                    reply.Outcome == PushOutcome.Accepted
                        ? Offset.Max(Offset.Zero, Offset.Min(push.TieredEnd, follower.HighWatermark))
                        : Log.TieredEnd;
                _checker.CheckStarts(Log);
                answer(reply);
            }
            NextPush();
        });
    }

    private void CarryOut(Push push, in PushVerdict verdict, List<SimulatedBatch> batches)
    {
        if (verdict.BeginAt != Offset.None)
        {
            Log.BeginAt(verdict.BeginAt, push.StartOffset);
        }
        if (verdict.CutTo != Offset.None)
        {
            Log.CutTo(verdict.CutTo);
        }
        if (verdict.Outcome == PushOutcome.Accepted)
        {
            batches.Skip(verdict.SkippedCount).ToList().ForEach(Log.Append);
        }
    }

    private void Look(SimulatedRow row)
    {
        if (_leader is not null || _isDropping)
        {
            return; // A late response.
        }
        Note(row);
        if (!_row!.Keeps(_self))
        {
            Drop();
            return;
        }
        if (_follower is null)
        {
            // Leases granted before the restart are no longer known.
            long grantedUntilMs = row.Leader == _self.Node ? 0 : NowMs + _options.LeaseMs + _options.ClockDriftMs;
            _follower = new FollowerReplica(_self, Log, _options, row.Epoch, grantedUntilMs)
            {
                Grants = _grants,
                Committed = _savedMark,
                IsVerified = row.Leader is null,
            };
        }
        _follower.TableSays(row.Epoch, row.Leader == _self.Node, row.InSync.MayLead(_self));
        if (_claim is { } claim)
        {
            SettleClaim(_follower, claim, row);
        }
        else if (IsMine(row) && !IsWaiting(row) && _follower.TryBeginTakeOver(NowMs))
        {
            _claim = (row.Epoch, _follower.NextEpoch(row.Epoch));
        }
        if (_claim is { } open)
        {
            AskTable(
                answer => _table.Claim(_self, row with { Epoch = open.Expected }, open.Next, answer),
                found => SettleClaim(_follower, open, found)
            );
        }
    }

    private HashSet<ReplicaId> FindAlive() =>
        [_self, .. _nodes.Values.Select(node => node.Self).Where(replica => !Suspects.Contains(replica.Node))];

    private bool IsWaiting(SimulatedRow row) =>
        !_follower!.IsVerified && FindAlive() is var alive && LogComparison.LacksWitness(_self, row.InSync, alive, alive.Contains);

    private bool IsMine(SimulatedRow row)
    {
        bool isReleased = _follower!.IsReleased && row.InSync.MayLead(_self);
        return isReleased || TakeOver.IsDue(_self, row.Leader, row.InSync, row.Assignment.Replicas, FindAlive());
    }

    // Stops answering pushes, confirms that the replica was not assigned again, then deletes it.
    private void Drop()
    {
        _follower?.EndSharedLease();
        (_isDropping, _follower, _claim, _servesFromMs) = (true, null, null, null);
        _pushes.Clear();
        _isHandlingPush = false;
        _tableBusyUntilMs = 0;
    }

    private void Dropped(SimulatedRow row)
    {
        if (_isDropping)
        {
            _isDropping = false;
            Note(row);
            (Log, _savedMark) = (row.Keeps(_self) ? Log : new SimulatedLog(), CommitMark.None);
        }
    }

    // While the row has the old epoch, the claim may still arrive. It stays pending, and this node grants no lease.
    private void SettleClaim(FollowerReplica? follower, (LeaderEpoch Expected, LeaderEpoch Next) claim, SimulatedRow row)
    {
        if (_claim != claim || _follower != follower || follower is null || (row.Epoch == claim.Expected && row.InSync.MayLead(_self)))
        {
            return;
        }
        bool isMine = row.Epoch == claim.Next && row.Leader == _self.Node;
        if (isMine && row.InSync.Eligible.Count > 0 && NowMs < (_servesFromMs ??= NowMs + _options.LeaseMs + _options.ClockDriftMs))
        {
            // The previous leader may still hold the lease that the table gave it.
            return;
        }
        if (!isMine)
        {
            (_claim, _servesFromMs) = (null, null);
            follower.EndTakeOver(row.Epoch);
        }
        else if (follower.IsVerified)
        {
            BeginTerm(row);
        }
        else if (!_isComparing)
        {
            CompareLogs(follower, row);
        }
    }

    // Uses the responses that arrive in time. Without a witness among them, the next look at the table tries again.
    private void CompareLogs(FollowerReplica follower, SimulatedRow won)
    {
        Dictionary<NodeId, LogEnd> ends = [];
        (LeaderEpoch, LeaderEpoch)? claim = _claim;
        _isComparing = true;
        foreach (SimulatedNode node in _nodes.Values.Where(node => node != this))
        {
            Call(node, other =>
            {
                if (other.Fence(won.Epoch) is { } end)
                {
                    _world.Send(end.Replica.Node.Value, _self.Node.Value, () => ends[end.Replica.Node] = end);
                }
            });
        }
        Later(TickMs, () =>
        {
            _isComparing = false;
            bool lacksWitness = LogComparison.LacksWitness(_self, won.InSync, FindAlive(), each =>
                ends.GetValueOrDefault(each.Node)?.Replica == each
            );
            if (_claim != claim || _follower != follower || lacksWitness)
            {
                return;
            }
            if (LogComparison.Decide(_self, Log, won.Epoch, won.InSync, [.. ends.Values]) is { } withdrawal)
            {
                (_claim, _servesFromMs) = (null, null);
                WithdrawalCount++;
                _table.Change(_self.Node.Value, withdrawal.Change, _ => { });
            }
            else
            {
                BeginTerm(won);
            }
        });
    }

    // Learns an epoch, so that it acknowledges no more records of older ones, and then reports its log.
    private LogEnd? Fence(LeaderEpoch epoch)
    {
        if (_leader is { } leader && leader.Epoch < epoch)
        {
            StepDown(leader);
        }
        _follower?.Learn(epoch);
        return _follower is null
            ? null
            : new LogEnd(_self, Log.EpochBefore(Log.EndOffset), Log.EndOffset, Committed.LimitTo(Log.EndOffset).Offset);
    }

    private void BeginTerm(SimulatedRow row)
    {
        _checker.Leads(row.Epoch, _self.Node, Log);
        _leader = new LeaderReplica(_self, row.Epoch, Log, row.InSync, row.Assignment.Replicas, _options, NowMs)
        {
            Leases = _leases,
            Committed = Committed,
        };
        (_follower, _claim, _servesFromMs, _resignedUntilMs) = (null, null, null, long.MaxValue);
        Note(row);
    }

    private void StepDown(LeaderReplica leader)
    {
        (_leader, _resignedUntilMs) = (null, long.MaxValue);
        _unanswered.Clear();
        _follower = new FollowerReplica(_self, Log, _options, leader.Epoch, grantedUntilMs: 0)
        {
            Grants = _grants,
            Committed = leader.Committed,
        };
    }

    private void Changed(LeaderReplica leader)
    {
        if (_leader == leader)
        {
            leader.LogChanged();
            if (_unanswered.RemoveAll(end => end <= leader.HighWatermark) > 0)
            {
                _checker.Acknowledges(Log, leader.HighWatermark);
            }
        }
    }

    private void AskTable(Action<Action<SimulatedRow>> ask, Action<SimulatedRow> answered)
    {
        int life = _life;
        bool isAnswered = false;
        _tableBusyUntilMs = NowMs + (long)CallTimeoutMs;
        ask(row =>
            Run(() =>
            {
                if (life == _life && !isAnswered)
                {
                    isAnswered = true;
                    _tableBusyUntilMs = 0;
                    answered(row);
                }
            })
        );
    }

    private void Later(double ms, Action action)
    {
        int life = _life;
        _world.After(ms, () => Run(() =>
            {
                if (life == _life)
                {
                    action();
                }
            }));
    }

    private void Run(Action action)
    {
        if (!IsUp)
        {
            return;
        }
        if (IsFrozen)
        {
            int life = _life;
            _world.After((_frozenUntilMicroseconds - _world.NowMicroseconds) / 1_000.0, () =>
            {
                if (life == _life)
                {
                    Run(action);
                }
            });
            return;
        }
        action();
    }
}
