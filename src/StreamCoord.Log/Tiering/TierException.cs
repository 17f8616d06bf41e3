namespace StreamCoord.Log.Tiering;

/// <summary>The tier failed. The message names the object, if one is concerned.</summary>
public sealed class TierException(string message, Exception? cause = null) : IOException(message, cause)
{
    internal static TierException Damaged(string key, string where) =>
        new($"The tier's object '{key}' is damaged {where}. Put an intact version back, or delete its records.");
}
