using System.ComponentModel;

namespace StreamCoord.Grains;

/// <summary>
/// Marks a grain method that must not act twice. When an app's connection breaks, Orleans sends its last calls again, through any gateway.
/// It serializes a call again to do so, and the call of such a method then fails in the app, as if its response were lost (ADR 0082).
/// </summary>
[InvokableBaseType(typeof(GrainReference), typeof(Task), typeof(SentOnceRequest))]
[InvokableBaseType(typeof(GrainReference), typeof(Task<>), typeof(SentOnceRequest<>))]
[AttributeUsage(AttributeTargets.Method)]
internal sealed class SentOnceAttribute : Attribute;

/// <summary>The call of a method with <see cref="SentOnceAttribute"/>.</summary>
internal interface ISentOnce
{
    /// <summary>Replace it to send a call again that has certainly not run.</summary>
    SendCount Sends { get; set; }
}

/// <summary>The base of the calls that Orleans generates for StreamCoord's changes. Apps do not use it.</summary>
[GenerateSerializer, Alias("StreamCoord.SentOnceRequest"), EditorBrowsable(EditorBrowsableState.Never)]
public abstract class SentOnceRequest : TaskRequest, ISentOnce
{
    [Id(0)]
    private SendCount _sends = new();

    SendCount ISentOnce.Sends
    {
        get => _sends;
        set => _sends = value;
    }
}

/// <inheritdoc cref="SentOnceRequest"/>
[GenerateSerializer, Alias("StreamCoord.SentOnceRequest`1"), EditorBrowsable(EditorBrowsableState.Never)]
public abstract class SentOnceRequest<TResult> : TaskRequest<TResult>, ISentOnce
{
    [Id(0)]
    private SendCount _sends = new();

    SendCount ISentOnce.Sends
    {
        get => _sends;
        set => _sends = value;
    }
}

/// <summary>Counts how often an app serializes one call. A silo's copy has no limit, because silos resend only what has not run.</summary>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("StreamCoord.SendCount")]
internal sealed class SendCount
{
    // Changed with Interlocked.
    [NonSerialized]
    private int _count;

    /// <summary>For the serializer, which reads it each time that Orleans writes the call to a connection.</summary>
    [Id(0)]
    internal bool IsSent
    {
        get =>
            Interlocked.Increment(ref _count) <= 1
                ? true
                : throw new OrleansException(
                    "This call was sent before, and may have been executed. It is not sent again, because it could act twice. "
                        + "Check its effect, and then make a new call. One that exceeds Orleans' limit of 100 MB always fails like this."
                );
        set => _count = value ? int.MinValue : 0;
    }
}
