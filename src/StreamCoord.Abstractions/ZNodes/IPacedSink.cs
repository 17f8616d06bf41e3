namespace StreamCoord.ZNodes;

/// <summary>
/// A sink that needs no queue of its own. The connection stores the sink's state with each request, and keeps all output queued while the
/// sink cannot write. No member may block.
/// </summary>
internal interface IPacedSink : IConnectionSink
{
    /// <summary>Read after each delivery and flush. The next one waits until this task completes.</summary>
    Task Writable { get; }

    /// <summary>The maximum number of queued events while the sink is not writable.</summary>
    int EventsMax { get; }

    /// <summary>Returns the request that is being submitted. Called once per request, on the submitting thread.</summary>
    IPacedRequest TakeRequest();

    /// <summary>Signals, on any thread, that <see cref="EventsMax"/> was exceeded. Nothing more is delivered.</summary>
    void Overflowed();

    /// <summary>Not called: replies go to <see cref="IPacedRequest.Deliver"/>.</summary>
    void IConnectionSink.Reply(long tag, ZNodeReply reply) => throw new NotSupportedException("A paced sink receives replies by request.");
}

/// <summary>The state of an <see cref="IPacedSink"/> for one request.</summary>
internal interface IPacedRequest
{
    /// <summary>
    /// Signals that the reply is known and occupies memory. Called before <see cref="Deliver"/>, on any thread and in any request order,
    /// even after the connection has ended. Must not block or throw.
    /// </summary>
    void Completed(ZNodeReply reply);

    /// <summary>Delivers the reply, in order with the sink's other output.</summary>
    void Deliver(ZNodeReply reply);
}
