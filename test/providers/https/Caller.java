// Calls a provider once, and shows that the JDK's own authorities are still trusted.
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

void main() throws Exception {
    URI.create("https://api.pay.example").toURL().openStream().close();

    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init((KeyStore) null);
    var trusted = ((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers();
    if (trusted.length > 50) IO.println("accepted: java");
}
