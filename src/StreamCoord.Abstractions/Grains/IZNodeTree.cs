using System.ComponentModel;
using StreamCoord.Client;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains;

/// <summary>What concerns several <see cref="IZNode">znodes</see>. Get it with <see cref="StreamCoordGrains.GetZNodeTree"/>.</summary>
/// <remarks>A refused call throws <see cref="ZNodeException"/>.</remarks>
[Alias("StreamCoord.IZNodeTree")]
public interface IZNodeTree : IGrainWithIntegerKey
{
    /// <summary>Makes all changes or none, and returns their results in order.</summary>
    /// <param name="operations">Such as <see cref="SetDataOperation"/>. A <see cref="CreateOperation"/> creates no parents.</param>
    /// <param name="session">The session with which the ephemeral znodes end.</param>
    /// <param name="cancellationToken">Cancels the wait. The changes may still be made.</param>
    /// <exception cref="ZNodeException">Its <see cref="ZNodeException.Results"/> show which operation was refused.</exception>
    [Alias("Multi"), SentOnce]
    Task<IReadOnlyList<ZNodeReply>> Multi(
        IReadOnlyList<WriteOperation> operations,
        SessionTicket? session = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Opens a session, which ephemeral znodes need. It ends unless it is renewed within each timeout.</summary>
    /// <param name="timeout">The cluster limits it, by default to between 4 and 40 seconds. The ticket has the result.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    [Alias("OpenSession"), SentOnce]
    Task<SessionTicket> OpenSession(TimeSpan timeout, CancellationToken cancellationToken = default);

    /// <summary>One attempt of <see cref="StreamCoordGrains.RenewSession"/>. Call that instead.</summary>
    [Alias("RenewOnce"), AnyGateway, EditorBrowsable(EditorBrowsableState.Never)]
    Task RenewOnce(SessionTicket session, CancellationToken cancellationToken = default);

    /// <summary>Ends a session and deletes its ephemeral znodes. Does nothing if it has ended.</summary>
    [Alias("CloseSession")]
    Task CloseSession(SessionTicket session, CancellationToken cancellationToken = default);
}

/// <summary>Proves that its holder owns a session. A grain can keep it in its state, and use it on any silo. Immutable.</summary>
/// <param name="Id">The session's id.</param>
/// <param name="Password">Anyone who has it can use the session.</param>
/// <param name="Timeout">How long the session lasts without a renewal.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.SessionTicket")]
public sealed record SessionTicket([property: Id(0)] long Id, [property: Id(1)] byte[] Password, [property: Id(2)] TimeSpan Timeout);
