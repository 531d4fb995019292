using System.Security.Cryptography;

namespace AkkaKv.Security.Certificates;

/// <summary>A value made from files. It changes only when they have changed and are usable together.</summary>
/// <remarks>It compares contents, because a copy or a moved symbolic link may keep the length and the time of a file.</remarks>
internal sealed class ReloadedFiles<T>
    where T : class
{
    private readonly Func<PemFile[], T> load;
    private PemFile[] files;
    private volatile T value;
    private string? reported;

    public ReloadedFiles(string[] paths, Func<PemFile[], T> load)
    {
        this.load = load;
        files = Array.ConvertAll(paths, PemFile.Read);
        value = Load(files);
    }

    public T Value => value;

    /// <summary>Returns true when the value has changed. A lasting failure is reported once. Calls must not overlap.</summary>
    public bool Reload(Action<string> warn)
    {
        try
        {
            PemFile[] found = Array.ConvertAll(files, static file => PemFile.Read(file.Path));
            bool isChanged = found.Zip(files).Any(static pair => pair.First.Text != pair.Second.Text);
            if (isChanged)
                (value, files) = (Load(found), found);
            reported = null;
            return isChanged;
        }
        catch (CertificateException failure)
        {
            if (failure.Message != reported)
                warn($"{failure.Message} The node keeps its previous certificates.");
            reported = failure.Message;
            return false;
        }
    }

    private T Load(PemFile[] found)
    {
        try
        {
            return load(found);
        }
        catch (Exception cause) when (cause is CryptographicException or NotSupportedException)
        {
            throw new CertificateException($"{found[^1].Path} cannot be used for TLS: {cause.Message} Use an ECDSA or RSA key.", cause);
        }
    }
}
