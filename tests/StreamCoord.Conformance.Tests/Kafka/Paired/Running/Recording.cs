using StreamCoord.Conformance.Tests.Kafka.Paired.Comparing;
using StreamCoord.Conformance.Tests.Kafka.Paired.Requests;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Running;

/// <summary>
/// Runs a sequence on Kafka, and builds each request from the responses before it. Kafka handles a connection's requests one at a time,
/// so waiting for each changes no answer, and lets its background work finish in between. Owns its connections. Not thread-safe.
/// </summary>
internal sealed class Recording(Func<Task<Wire>> open, MetadataBarrier barrier, Scope scope, Pace pace) : IDisposable
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(90);

    private readonly List<Exchange> _exchanges = [];
    private readonly List<(Exchange Exchange, Task<Answer> Answer)> _waiting = [];
    private readonly List<Wire> _wires = [];

    private readonly Knowledge _known = new();
    private Wire? _main;

    public void Dispose() => _wires.ForEach(wire => wire.Dispose());

    public async Task<IReadOnlyList<Exchange>> RunAsync(IEnumerable<Step> steps)
    {
        foreach (Step planned in steps)
        {
            // A client that is given its member id joins with it at once. Only the last request sees it pending.
            Step step =
                planned is not { IsLast: true, Kind.MayBlock: false }
                && _exchanges is [.., { Kafka.Body: JoinGroupResponse { ErrorCode: (short)ErrorCode.MemberIdRequired } } last]
                    ? last.Step
                    : planned;
            IKafkaBody request = step.Kind.Make(new Draw(step, scope.Prefix, _known, pace.WaitMs));
            var exchange = new Exchange(step, Wire.Copy(request, step.Version)) { FollowsRejection = _known.HasRejected };
            _exchanges.Add(exchange);
            await (step.Kind.MayBlock ? BeginAsync(exchange) : AskAsync(exchange));
            await CollectAsync();
        }
        return _exchanges;
    }

    private async Task BeginAsync(Exchange exchange)
    {
        Task<Answer> answer = Answer.ToAsync(await OpenAsync(), exchange.Request, exchange.Step.Version, scope);
        _waiting.Add((exchange, answer));
        _known.Waiting.Add(exchange.Request);
        await Task.WhenAny(answer, Task.Delay(pace.BlockedMs));
    }

    private async Task AskAsync(Exchange exchange)
    {
        Wire wire = _main ??= await OpenAsync();
        Answer answer = await Poll.ForAsync(AskOnceAsync, one => !one.IsNotYet && !IsResolving(exchange.Request, one.Body));
        Complete(exchange, answer);
        if (answer.Outcome == Answer.Closed)
        {
            _main = null;
        }
        if (MetadataBarrier.IsNeededAfter(exchange.Request))
        {
            await barrier.PassAsync();
        }

        async Task<Answer> AskOnceAsync()
        {
            Task<Answer> asked = Answer.ToAsync(wire, exchange.Request, exchange.Step.Version, scope);
            await ((Task)asked).WaitAsync(AnswerLimit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Answer one = asked.IsCompleted
                ? await asked
                : throw new TimeoutException($"Kafka does not answer {exchange.Step.Kind.Api} {MessageText.Of("", exchange.Request)}.");
            if (Markers.TransactionOf(exchange.Request) is { } transactionalId)
            {
                await Markers.AwaitAsync(wire, transactionalId);
            }
            return one;
        }
    }

    // Kafka resolves a pattern in the background, and assigns nothing until then. Joining again changes nothing else.
    private bool IsResolving(IKafkaBody request, IKafkaBody? response) =>
        request is ConsumerGroupHeartbeatRequest { SubscribedTopicRegex: not null }
        && response is ConsumerGroupHeartbeatResponse { ErrorCode: 0, Assignment: null or { TopicPartitions.Count: 0 } }
        && _known.TopicIds.ContainsKey(scope.Prefix + Draw.KeptTopic);

    private async Task CollectAsync()
    {
        if (pace.PausesAlways)
        {
            await Task.Delay(pace.QuietMs);
        }
        else if (_waiting.Count > 0)
        {
            await Task.WhenAny(Task.WhenAll(_waiting.Select(one => one.Answer)), Task.Delay(pace.QuietMs));
        }
        foreach ((Exchange exchange, Task<Answer> answer) in _waiting.FindAll(one => one.Answer.IsCompleted))
        {
            _waiting.Remove((exchange, answer));
            Complete(exchange, await answer);
        }
    }

    private void Complete(Exchange exchange, Answer answer)
    {
        (exchange.Kafka, exchange.AnsweredAfter) = (answer, _exchanges.Count - 1);
        _known.Learn(exchange.Request, answer.Body);
    }

    private async Task<Wire> OpenAsync()
    {
        _wires.Add(await open());
        return _wires[^1];
    }
}
