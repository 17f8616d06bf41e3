using StreamCoord.Conformance.Tests.Kafka.Paired.Comparing;
using StreamCoord.Conformance.Tests.Kafka.Paired.Requests;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Running;

/// <summary>
/// Sends a recording's requests to the silo, with the silo's ids, and compares the answers. The silo gets none of the time that Kafka
/// needed for its metadata. Owns its connections. Not thread-safe.
/// </summary>
internal sealed class Replay(Func<Task<Wire>> open, Scope scope, Pace pace, IReadOnlyList<Exchange> recorded) : IDisposable
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(20);

    private readonly Aliases _aliases = new();
    private readonly List<(int Index, Task<Answer> Answer)> _inFlight = [];
    private readonly List<(int Index, Task<Answer> Answer)> _waiting = [];
    private readonly List<Wire> _wires = [];

    private readonly HashSet<int> _beforeFlush = [];
    private Wire? _main;
    private bool _hasUnflushed;

    /// <summary>The silo's answers in the order of their comparison, each with its request's index.</summary>
    public List<(int Index, Answer Answer)> Answers { get; } = [];

    /// <summary>The indexes of the requests that were sent before the previous one was answered.</summary>
    public HashSet<int> Pipelined { get; } = [];

    /// <summary>The differences that the list does not explain.</summary>
    public List<(int Index, Difference Difference)> Unlisted { get; } = [];

    public HashSet<IntendedDifference> Intended { get; } = [];

    public IReadOnlyList<Exchange> Recorded => recorded;

    /// <summary>How many requests were sent. A difference in one that changes the state ends the sequence.</summary>
    public int Sent { get; private set; }

    private bool HasDiverged => Unlisted.Exists(found => !recorded[found.Index].Step.Kind.OnlyReads);

    public bool IsBeforeFlush(int index) => _beforeFlush.Contains(index);

    public void Dispose() => _wires.ForEach(wire => wire.Dispose());

    public async Task RunAsync()
    {
        for (int index = 0; index < recorded.Count; index++)
        {
            IKafkaBody request = await PrepareAsync(recorded[index]);
            if (HasDiverged)
            {
                break;
            }
            Sent++;
            await (recorded[index].Step.Kind.MayBlock ? BeginAsync(index, request) : SendAsync(index, request));
            await CollectAsync(index);
        }
        await DrainAsync();
    }

    // Waits for earlier responses unless the step is pipelined. It cannot be if it needs an id from them, or if their waits would add up.
    private async Task<IKafkaBody> PrepareAsync(Exchange exchange)
    {
        IKafkaBody request = Wire.Copy(exchange.Request, exchange.Step.Version);
        bool followsWait = Answer.WaitMsOf(request) > 0 && _inFlight.Exists(one => recorded[one.Index].Kafka.HasWaited);
        bool needsEpoch =
            request is ConsumerGroupHeartbeatRequest or OffsetCommitRequest or TxnOffsetCommitRequest or OffsetFetchRequest
            && _inFlight.Exists(one => recorded[one.Index].Request is ConsumerGroupHeartbeatRequest);
        if (exchange.Step.IsPipelined && !exchange.Step.Kind.MayBlock && !followsWait && !needsEpoch && _aliases.Translate(request))
        {
            return request;
        }
        await DrainAsync();
        request = Wire.Copy(exchange.Request, exchange.Step.Version);
        _aliases.Translate(request);
        return request;
    }

    private async Task BeginAsync(int index, IKafkaBody request)
    {
        // A request with acks=0 may still be in progress on the other connection.
        await (_main?.AskAsync(new SaslHandshakeRequest(), 1) ?? Task.CompletedTask);
        Task<Answer> answer = Answer.ToAsync(await OpenAsync(), request, recorded[index].Step.Version, scope);
        _waiting.Add((index, answer));
        await Task.WhenAny(answer, Task.Delay(pace.WaitMs));
    }

    private async Task SendAsync(int index, IKafkaBody request)
    {
        Exchange exchange = recorded[index];
        _main ??= await OpenAsync();
        FlushBefore(index, _main);
        if (_inFlight.Count > 0)
        {
            Pipelined.Add(index);
        }
        if (exchange.Kafka.Outcome == Answer.Silent && index + 1 < recorded.Count && recorded[index + 1].Step.IsPipelined)
        {
            _main.Send(request, exchange.Step.Version);
            _inFlight.Add((index, Task.FromResult(Answer.None)));
            return;
        }
        Task<Answer> answer = Answer.ToAsync(_main, request, exchange.Step.Version, scope);
        // Only for a transactional id, because nothing is sent behind such a request.
        _inFlight.Add(
            (index, Markers.TransactionOf(request) is null ? answer : RepeatAsync(answer, _main, request, exchange.Step.Version))
        );
        if (exchange.Kafka.Outcome == Answer.Closed)
        {
            await DrainAsync();
            _main = null;
        }
        if (Markers.TransactionOf(request) is { } transactionalId)
        {
            await DrainAsync();
            await Markers.AwaitAsync(_main ??= await OpenAsync(), transactionalId);
        }
    }

    private async Task<Answer> RepeatAsync(Task<Answer> first, Wire wire, IKafkaBody request, short version) =>
        await first is { IsNotYet: false } answer
            ? answer
            : await Poll.ForAsync(() => Answer.ToAsync(wire, request, version, scope), one => !one.IsNotYet);

    // The silo shows records to readers once they are flushed, which a lookup of the end offset brings about. Half of the fetches
    // without a session go without it, and must still find the acknowledged offsets valid.
    private void FlushBefore(int index, Wire wire)
    {
        Exchange exchange = recorded[index];
        _hasUnflushed |= exchange.Request is ProduceRequest { Acks: 0 or 1 };
        if (!_hasUnflushed || exchange.Request is not (FetchRequest or ShareFetchRequest or DescribeShareGroupOffsetsRequest))
        {
            return;
        }
        if (exchange.Step.Kind == LogRequests.Fetch && exchange.Step.Seed % 2 == 0)
        {
            _beforeFlush.Add(index);
            return;
        }
        _hasUnflushed = false;
        _ = wire.AskAsync(LogRequests.ListAllEnds(scope.Prefix), 1);
    }

    private async Task CollectAsync(int now)
    {
        foreach (
            (int index, Task<Answer> answer) in _waiting.FindAll(one => recorded[one.Index].AnsweredAfter == now || one.Answer.IsCompleted)
        )
        {
            _waiting.Remove((index, answer));
            await DrainAsync();
            if (recorded[index].AnsweredAfter == now && await ArrivesAsync(answer))
            {
                Compare(index, await answer);
                continue;
            }
            string kafka = recorded[index].AnsweredAfter < recorded.Count ? $"after request {recorded[index].AnsweredAfter}" : "never";
            string ours = answer.IsCompleted ? $"by request {now}, with {await answer}" : "never";
            Judge(index, recorded[index].Differs(Difference.Timing, kafka, ours));
        }
    }

    private async Task DrainAsync()
    {
        foreach ((int index, Task<Answer> answer) in _inFlight)
        {
            if (!HasDiverged)
            {
                Compare(index, await ArrivesAsync(answer) ? await answer : Answer.None);
            }
        }
        _inFlight.Clear();
    }

    private static async Task<bool> ArrivesAsync(Task answer)
    {
        await answer.WaitAsync(AnswerLimit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return answer.IsCompleted;
    }

    private void Compare(int index, Answer answer)
    {
        Answers.Add((index, answer));
        recorded[index].Compare(answer, _aliases).ForEach(difference => Judge(index, difference));
    }

    private void Judge(int index, Difference difference)
    {
        if (IntendedDifferences.Find(difference with { IsBeforeFlush = IsBeforeFlush(index) }) is { } intended)
        {
            Intended.Add(intended);
        }
        else
        {
            Unlisted.Add((index, difference));
        }
    }

    private async Task<Wire> OpenAsync()
    {
        _wires.Add(await open());
        return _wires[^1];
    }
}
