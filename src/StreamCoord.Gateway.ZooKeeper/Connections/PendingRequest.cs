using System.Buffers;
using StreamCoord.Gateway.ZooKeeper.Dispatch;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Connections;

/// <summary>A request in flight, stored in the connection's outbox. Immutable.</summary>
/// <param name="writer">The connection's writer.</param>
/// <param name="ticket">The request.</param>
/// <param name="note">State that the handler needs for the reply, or null.</param>
/// <param name="refusal">A gateway error that overrides the tree's result, or <see cref="ZNodeError.Ok"/>.</param>
/// <param name="endsConnection">Whether the connection closes after the reply.</param>
internal sealed class PendingRequest(ReplyWriter writer, RequestTicket ticket, object? note, ZNodeError refusal, bool endsConnection)
    : IPacedRequest
{
    /// <summary>The assumed size of a child name when estimating a reply's size.</summary>
    private const long NameBytes = 64;

    /// <summary>Whether the connection closes after the reply.</summary>
    public bool EndsConnection => endsConnection;

    /// <inheritdoc/>
    public void Completed(ZNodeReply reply) => writer.Window.Complete(ticket.SizeBytes, EstimateBytes(reply));

    /// <inheritdoc/>
    public void Deliver(ZNodeReply reply) => writer.Write(this, reply, ticket.SizeBytes + EstimateBytes(reply));

    /// <summary>Encodes and counts the reply. Returns its size in bytes.</summary>
    public int Encode(IBufferWriter<byte> target, ZNodeReply reply, ConnectionStatistics statistics)
    {
        ZNodeError error = refusal != ZNodeError.Ok ? refusal : ticket.Handler.ErrorOf(reply);
        var header = new ReplyHeader(ticket.Xid, ticket.Handler.ZxidOf(reply), error);
        statistics.Answered(ticket, header.Zxid);
        return error == ZNodeError.Ok
            ? ticket.Handler.WriteReply(target, header, reply, note)
            : ticket.Handler.WriteRefusal(target, header);
    }

    /// <summary>Returns a reply's size with the real lengths of its names. It reads every name, so only large replies use it.</summary>
    public long MeasureBytes(ZNodeReply reply) => (long)ticket.SizeBytes + (reply.Data?.Length ?? 0) + JuteSize.OfStrings(reply.Names);

    private static long EstimateBytes(ZNodeReply reply) => (reply.Data?.Length ?? 0) + (NameBytes * (reply.Names?.Count ?? 0));
}
