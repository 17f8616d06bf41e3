namespace StreamCoord.Log.Storage;

/// <summary>Classifies disk failures.</summary>
public static class DiskErrors
{
    // errno values as .NET reports them in HResult on Unix, and Windows' own codes.
    private const int NoSpace = 28;
    private const int FileTooBig = 27;
    private const int ReadOnly = 30;
    private const int QuotaExceeded = 122;
    private const int MacQuotaExceeded = 69;
    private const int WindowsHandleDiskFull = unchecked((int)0x80070027);
    private const int WindowsDiskFull = unchecked((int)0x80070070);

    /// <summary>True if the disk is full, or a quota or file size limit was reached.</summary>
    public static bool IsFull(IOException exception) =>
        exception.HResult is NoSpace or FileTooBig or QuotaExceeded or MacQuotaExceeded or WindowsDiskFull or WindowsHandleDiskFull;

    /// <summary>Returns the error message for a failed write or flush. Followers may have the records, and may still commit them.</summary>
    public static string Describe(IOException exception) =>
        exception switch
        {
            NewerFormatException or Tiering.TierException => exception.Message,
            _ when IsFull(exception) => "The disk is full (or the file-size limit or quota was reached). "
                + "Free up space or lower retention; appends resume automatically.",
            _ => $"The disk failed: {exception.Message.TrimEnd('.')}. The next request retries the disk.",
        };

    internal static bool IsReadOnly(IOException exception) =>
        exception is { HResult: ReadOnly } or { InnerException: UnauthorizedAccessException };

    /// <summary>Converts what .NET throws for a missing permission, so that the disk counts as failed, as a read-only one does.</summary>
    internal static IOException Denied(UnauthorizedAccessException exception) => new(exception.Message, exception);

    /// <summary>Converts the argument exception that .NET throws when a write exceeds the file size limit (EFBIG).</summary>
    internal static IOException BeyondFileSizeLimit(ArgumentOutOfRangeException exception) =>
        new("File too large", exception) { HResult = FileTooBig };

    /// <summary>An exception that <see cref="IsFull"/> recognises. For tests that fill a simulated disk.</summary>
    public static IOException Full() => new("No space left on device", NoSpace);
}
