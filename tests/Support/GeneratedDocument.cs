namespace StreamCoord.TestSupport;

/// <summary>Checks that a document generated from code is up to date.</summary>
public static class GeneratedDocument
{
    /// <summary>
    /// Describes how the document in the repository differs from the generated content, or returns null if they match. With
    /// <c>STREAMCOORD_WRITE_DOCS=1</c>, writes the document instead.
    /// </summary>
    /// <param name="path">The path relative to the repository root.</param>
    /// <param name="content">The generated content.</param>
    public static string? Compare(string path, string content)
    {
        string file = RepositoryFiles.PathOf(path);
        if (Environment.GetEnvironmentVariable("STREAMCOORD_WRITE_DOCS") == "1")
        {
            File.WriteAllText(file, content);
        }
        string found = File.Exists(file) ? File.ReadAllText(file) : "";
        return found == content ? null : $"{path} is out of date. Run the tests once with STREAMCOORD_WRITE_DOCS=1 and commit it.";
    }
}
