using System.Reflection;
using System.Security.Cryptography;
using StreamCoord.Grains.Cluster;

namespace StreamCoord.Grains.Hosting;

/// <summary>
/// When an app's connection breaks, Orleans sends its last calls again, through any gateway. This filter lets only one copy of a call act
/// on this silo. The other fails as if its response were lost, which every caller must expect anyway. Thread-safe.
/// </summary>
/// <remarks>
/// Copies share the id of Orleans' message. Orleans has no public member for it; with a version that lacks the internal ones, all pass.
/// </remarks>
internal sealed class CallCopies : IIncomingGrainCallFilter
{
    public const string Refusal = "The call has arrived twice, because a connection broke. Its first copy may have been executed.";

    private const string CallKey = "streamcoord.app-call";
    private const string SiloKey = "streamcoord.app-call-silo";
    private const BindingFlags Hidden = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly FieldInfo? Message = typeof(IClusterClient)
        .Assembly.GetType("Orleans.Runtime.GrainMethodInvoker")
        ?.GetField("message", Hidden);
    private static readonly PropertyInfo? MessageId = Message?.FieldType.GetProperty("Id");
    private static readonly FieldInfo? Number = MessageId?.PropertyType.GetField("id", Hidden);

    private readonly SeenCalls _seen = new();
    private readonly long _self = RandomNumberGenerator.GetInt32(1, int.MaxValue);

    /// <summary>Relies on the sender that the message names. A silo's code outside grains calls as a client too, as "hosted-".</summary>
    public static bool IsFromApp(IIncomingGrainCallContext context) =>
        context.SourceId is { } sender && sender.Type.IsClient() && !sender.Key.AsSpan().StartsWith("hosted-"u8);

    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context) =>
        context.Grain?.GetType().Assembly != typeof(CallCopies).Assembly || TryAdmit(context.Grain, FindId(context))
            ? context.Invoke()
            : throw new OrleansException(Refusal);

    /// <summary>Returns true if the current call may run.</summary>
    /// <param name="grain">Its target.</param>
    /// <param name="appCall">Its id if it comes from an app, and otherwise null.</param>
    public bool TryAdmit(object grain, long? appCall)
    {
        bool isFirst = appCall is { } id
            ? _seen.TryAdd(id, _self, isForwarded: false)
            : grain is not IGetsForwardedCalls
                || RequestContext.Get(CallKey) is not long forwarded
                || RequestContext.Get(SiloKey) is not long silo
                || _seen.TryAdd(forwarded, silo, isForwarded: true);
        // Each gateway has its own activation of such a grain, so two copies meet only at the leader.
        if (appCall is not null && grain is IForwardsCalls)
        {
            RequestContext.Set(CallKey, appCall.Value);
            RequestContext.Set(SiloKey, _self);
        }
        else
        {
            // Background work that the call starts would inherit them, and be refused with it.
            RequestContext.Remove(CallKey);
            RequestContext.Remove(SiloKey);
        }
        return isFirst;
    }

    private static long? FindId(IIncomingGrainCallContext context) =>
        IsFromApp(context) && Number?.GetValue(MessageId!.GetValue(Message!.GetValue(context))) is long number
            ? number ^ ((long)context.SourceId!.Value.GetUniformHashCode() << 32)
            : null;
}
