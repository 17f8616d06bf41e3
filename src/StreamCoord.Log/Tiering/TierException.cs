using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Tiering;

/// <summary>The tier failed. The message names the object, if one is concerned.</summary>
public sealed class TierException(string message, Exception? cause = null) : IOException(message, cause)
{
    internal const string WhereToLook = "Check --tier and the bucket's lifecycle rules.";

    internal const string Remedy =
        "Run 'streamcoord tier verify', which uploads it again if a disk has its records. Otherwise put an intact version back, "
        + "or give up its records with 'streamcoord tier discard-damaged'.";

    /// <summary>Whether an object is missing or damaged. Otherwise the store has failed, and nothing is known of the object.</summary>
    public bool IsDamage { get; init; }

    /// <summary>Reports an object that is shorter than a read expects.</summary>
    public static TierException TooShort(string key) => Damaged(key, "at its end");

    /// <summary>Removes the general advice from a message about a missing or damaged object, for a caller that knows better.</summary>
    public static string WithoutRemedy(string message) => message.Replace($" {Remedy}", "", StringComparison.Ordinal);

    /// <summary>Returns the same failure for an object that belongs to backups, to which the advice on the tier does not apply.</summary>
    internal TierException InBackups() =>
        new(
            WithoutRemedy(Message)
                .Replace($" {WhereToLook}", "", StringComparison.Ordinal)
                .Replace("tier's object", "object", StringComparison.Ordinal),
            InnerException
        )
        {
            // No checksum covers the version of an object's parts, and a newer one would have a newer manifest.
            IsDamage = IsDamage || InnerException is NewerFormatException,
        };

    /// <summary>Reports an object whose bytes have changed.</summary>
    public static TierException Damaged(string key, string where) =>
        new($"The tier's object '{key}' is damaged {where}. {Remedy}") { IsDamage = true };
}
