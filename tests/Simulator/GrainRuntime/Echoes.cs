using System.Reflection;
using System.Text;
using Orleans.Serialization.Invocation;
using StreamCoord.Grains;
using StreamCoord.Groups;
using StreamCoord.Shares;
using StreamCoord.TestSupport.Simulation;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>
/// Chooses grain calls that arrive twice more after their response: soon, and when their target may have been created again. A caller's
/// retries can cause the same, but far more rarely. Unlike <see cref="AppCopies"/>, an echo is a new message.
/// </summary>
internal sealed class Echoes(World world)
{
    // Without a limit, the frequent methods would take most of a schedule's time.
    private const int PerMethodAndSecond = 4;

    private readonly SortedDictionary<string, int> _counts = new(StringComparer.Ordinal);
    private double? _sinceMs;

    public AppCopies OfApps { get; } = new(world);

    public IEnumerable<(string Name, int Count)> Activity =>
        _counts.Select(each => ($"echoes of {each.Key}", each.Value)).Concat(OfApps.Activity);

    /// <summary>Whether a request context is that of a call which registers a ticket or a sender.</summary>
    public static bool IsRegistration(IEnumerable<KeyValuePair<string, object>> context) =>
        context.Any(entry =>
            entry is { Key: ChangeTickets.IsNewKey, Value: true } or { Key: CommitOrder.NumberKey, Value: CommitOrder.Registration }
        );

    /// <summary>
    /// A redrive that fails may have appended a job whose letter is still listed. The client does not retry it, because a second call would
    /// rightly put that letter back again.
    /// </summary>
    public static bool IsFailedRedrive(IInvokable request, Response response) =>
        request.GetMethodName() == nameof(IDeadLetterGrain.Redrive)
        && (response.Exception is not null || response.Result is LetterChangeReply { Error: not ErrorCode.None });

    public void Start() => (_sinceMs, OfApps.IsOn) = (world.NowMs, true);

    public void End() => (_sinceMs, OfApps.IsOn) = (null, false);

    /// <summary>Returns a copy of a call that is about to be sent, or null if it gets no echo.</summary>
    public GrainCall? Copy(GrainCall call)
    {
        if (_sinceMs is not { } sinceMs || !MayArriveAgain(call))
        {
            return null;
        }
        string name = GrainMethods.NameOf(call.Request.GetMethod());
        int count = _counts.GetValueOrDefault(name);
        if (count > PerMethodAndSecond * (1 + ((world.NowMs - sinceMs) / 1_000)))
        {
            return null;
        }
        _counts[name] = count + 1;
        return call with { Request = GrainClasses.Transmit(call.Request), Respond = (_, _) => { }, AppCall = null };
    }

    public double[] DrawDelaysMs() => [world.Between(0, world.Pick(5, 300)), world.Between(0, world.Pick(1_000, 4_000, 15_000))];

    // The callers of the others act when a response is missing: they end the connection, fence the marker, or register under a new id.
    private static bool MayArriveAgain(GrainCall call) =>
        call.Request.GetMethod() is MethodInfo method
        && GrainMethods.MayChange(method)
        && method.DeclaringType != typeof(IZNodeClientGrain)
        && method.DeclaringType!.Namespace != typeof(ITopic).Namespace
        && !method.Name.EndsWith("Marker", StringComparison.Ordinal)
        && !IsRegistration(call.Context)
        && !call.Context.Any(entry => entry.Key == AppCopies.UnfencedKey)
        && !IsUnfencedInKafka(method)
        && !IsRedrivenJob(call.Request);

    // A redrive appends each job once, and fails if that has no response.
    private static bool IsRedrivenJob(IInvokable request) =>
        request.GetMethodName() == nameof(IPartitionGrain.Append)
        && request.GetArgument(0) is AppendRequest append
        && Encoding.Latin1.GetString(append.Data.Bytes.Span).Contains(QueueHeaders.Redriven, StringComparison.Ordinal);

    // A late InitProducerId fences its producer, and a late heartbeat gives up the partitions that its member has got since.
    private static bool IsUnfencedInKafka(MethodInfo method) =>
        method.DeclaringType == typeof(IStreamsGroupGrain)
        || method.Name is nameof(ITransactionGrain.InitProducer) or nameof(IConsumerGroupGrain.ConsumerHeartbeat) or "StreamsHeartbeat";
}
