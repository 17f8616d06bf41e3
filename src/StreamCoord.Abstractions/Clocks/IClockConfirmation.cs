namespace StreamCoord.Clocks;

/// <summary>Lets an operator confirm the clock of a silo that has an <see cref="ServiceClock.UnconfirmedGap"/>. Thread-safe.</summary>
internal interface IClockConfirmation
{
    /// <summary>Returns false if the node is not running. Idempotent.</summary>
    Task<bool> TryConfirmAsync(NodeId node);
}
