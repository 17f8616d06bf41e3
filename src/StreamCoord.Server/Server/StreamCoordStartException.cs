namespace StreamCoord.Server;

/// <summary>StreamCoord could not start. The first line of the message gives the cause and the remedy.</summary>
public sealed class StreamCoordStartException(string message, Exception innerException) : Exception(message, innerException);
